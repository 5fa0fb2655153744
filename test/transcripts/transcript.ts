import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const folder = 'test/transcripts';

export const transcriptPaths = readdirSync(folder)
  .filter((name) => name.endsWith('.txt'))
  .map((name) => join(folder, name));

export interface Exchange {
  readonly command: string;
  readonly output: string;
}

export const parseTranscript = (text: string): readonly Exchange[] =>
  text
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [command = '', ...lines] = part.trimEnd().split('\n');
      return { command, output: lines.join('\n') };
    });

export const readTranscript = (path: string): readonly Exchange[] => parseTranscript(readFileSync(path, 'utf8'));

/** Replaces what differs from run to run. */
export const withoutVariation = (text: string): string =>
  text
    .replace(/\d{8}T\d{6}Z|\d{4}-\d\d-\d\d(?:\s+\d\d:\d\d(?::\d\d)?\s+UTC)?/g, 'DATE')
    .replace(/\b\d+ KB\b/g, 'SIZE')
    .replace(/(?<=for Linux on )\w+/g, 'CPU')
    .replace(/restarted m\d, m\d, m\d/g, 'restarted ALL')
    .replace(/(?<=\(revision )\d+/g, 'N')
    .replace(/(?<=sha256\/\/)[\w+/=]+|(?<=\/join\/)[\w#-]+/g, 'SECRET')
    .replace(/^ {2}(?:[\dA-F]{2}:){15}[\dA-F]{2}:?$/gm, '  FINGERPRINT')
    .replace(/^ {2}[\dA-Z]{4}-[\dA-Z]{4}$/gm, '  CODE');
