import { type Stats, statSync } from 'node:fs';

/**
 * Paths that are readable although they are not regular files: standard input, and pipes that a shell passes for
 * `<(command)`.
 */
const readablePipes = /^\/dev\/(?:null|stdin|fd\/\d+)$|^\/proc\/self\/fd\/\d+$/;

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Says why a file named by a flag must not be read, or returns undefined. Reading a named pipe or a device may never
 * end, and a huge file fills the memory. Missing files are left to the caller.
 */
export function fileProblem(path: string, maxBytes: number): string | undefined {
  const found = statOf(path);
  if (found === undefined || readablePipes.test(path)) return undefined;
  if (found.isDirectory()) return 'it is a folder';
  if (!found.isFile()) return 'it is a pipe or a device, not a file';
  return found.size > maxBytes ? `it has ${found.size} bytes; the limit is ${maxBytes}` : undefined;
}

/** Messages for read errors, by errno code. */
export const readErrorMessages: Readonly<Record<string, string>> = {
  ENOENT: 'the file does not exist',
  EACCES: 'permission denied',
  EISDIR: 'it is a folder',
};
