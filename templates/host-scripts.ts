import { readFileSync } from 'node:fs';

/** The scripts in host/ that can be run. The others are parts of these. */
export type HostScript = 'systemd' | 'static-pod' | 'installer';

/** The build copies the scripts beside the bundle. The path holds for dist/templates/ and for dist/bundle/. */
const read = (name: string): string => readFileSync(new URL(`../bundle/host/${name}.sh`, import.meta.url), 'utf8');

/** The text of a script, in which each line `. ./NAME.sh` is replaced by that file. */
export const hostScript = (name: HostScript): string =>
  read(name).replace(/^\. \.\/([\w-]+)\.sh$/gm, (_, part: string) => read(part));
