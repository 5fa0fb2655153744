import { templateFile } from './files.js';

/** The scripts in host/ that can be run. The others are parts of these. */
export type HostScript = 'systemd' | 'static-pod' | 'installer' | 'kubeadm' | 'files';

const read = (name: string): string => templateFile(`host/${name}.sh`);

/** The text of a script, in which each line `. ./NAME.sh` is replaced by that file. */
export const hostScript = (name: HostScript): string =>
  read(name).replace(/^\. \.\/([\w-]+)\.sh$/gm, (_, part: string) => read(part));
