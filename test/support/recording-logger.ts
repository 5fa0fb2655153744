import type { LogFields, Logger } from '../../cluster/logger.ts';

export interface Line {
  readonly level: string;
  readonly message: string;
  readonly fields: LogFields;
}

/** A logger that remembers. */
export function recordingLogger(): Logger & { readonly lines: Line[]; warnings(): readonly string[] } {
  const lines: Line[] = [];
  const at =
    (level: string) =>
    (message: string, fields: LogFields = {}): void =>
      void lines.push({ level, message, fields });
  const warnings = (): readonly string[] =>
    lines
      .filter(({ level }) => level === 'warn')
      .map(({ message, fields }) => `${message}${'reason' in fields ? `: ${String(fields.reason)}` : ''}`);
  return { lines, warnings, debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}
