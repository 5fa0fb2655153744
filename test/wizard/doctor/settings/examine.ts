import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import {
  type ConfigFilesReport,
  type ExamineFilesOptions,
  examineConfigFiles,
} from '../../../../wizard/doctor/settings/findings.ts';
import { temporaryFolder } from '../../../support/folders.ts';

export type Files = Readonly<Record<string, string>>;

/** Writes files by their relative paths. `@DIR@` in them stands for the folder. */
export function writeFiles(folder: string, files: Files): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text.replaceAll('@DIR@', folder));
  }
}

interface Options extends Partial<ExamineFilesOptions> {
  /** The files on the command line; by default the first. */
  readonly given?: readonly string[];
}

export function examine(
  t: ExecutionContext,
  content: string | Files,
  options: Options = {},
): Promise<ConfigFilesReport> {
  const folder = temporaryFolder(t);
  const files = typeof content === 'string' ? { settings: content } : content;
  writeFiles(folder, files);
  const { given = Object.keys(files).slice(0, 1), now = new Date() } = options;
  return examineConfigFiles(
    given.map((name) => join(folder, name)),
    { ...options, now },
  );
}

/** The codes of errors and warnings. */
export const problemsOf = ({ found }: ConfigFilesReport): string[] => [
  ...new Set(found.filter(({ severity }) => severity !== 'info').map(({ code }) => code)),
];
