export const bytes = (text: string): Buffer => Buffer.from(text);
