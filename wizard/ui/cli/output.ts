import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { isFolder, isNonRegularFile, replaceFile } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import type { Terminal } from './terminal.ts';

/**
 * Writes to a user-supplied destination. `-` is stdout; a device or pipe is written directly; any other file is
 * replaced atomically, and its path is printed.
 */
export async function writeOutput(terminal: Terminal, file: string, content: string, mode: number): Promise<void> {
  if (file === '-') {
    terminal.bytes(content);
    return;
  }
  const path = resolve(file);
  if ((await isNonRegularFile(path)) && !(await isFolder(path))) {
    await writeFile(path, content).catch((cause: Error) => {
      const hint = 'name another file, or - for stdout';
      throw new WizardError('files-refused', `cannot write ${path}: ${cause.message}`, { cause, hint });
    });
    return;
  }
  await replaceFile(path, content, mode);
  terminal.result(terminal.resultPath(path));
}
