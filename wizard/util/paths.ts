import { sep } from 'node:path';

/** Shortens an absolute path within the working directory. */
export function relativeToCwd(path: string): string {
  const prefix = process.cwd() + sep;
  if (!path.startsWith(prefix)) return path;
  const short = path.slice(prefix.length);
  // Otherwise a command would take it for an option.
  return short.startsWith('-') ? `./${short}` : short;
}
