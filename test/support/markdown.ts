/** The contents of the fenced code blocks in this language. */
export const codeBlocks = (markdown: string, language: string): string[] =>
  [...markdown.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms'))].map(([, code = '']) => code);

/** The shell commands below the second-level heading that begins with this text. */
export function commandsUnder(markdown: string, heading: string): string[] {
  const section = markdown.split(/^## /m).find((each) => each.startsWith(heading));
  if (section === undefined) throw new Error(`there is no heading ${heading}`);
  return codeBlocks(section, 'sh');
}
