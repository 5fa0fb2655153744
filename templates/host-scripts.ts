import { templateFile } from './files.js';

/** The entry scripts in host/. The other files there are included by these. */
export type HostScript = 'systemd' | 'static-pod' | 'installer' | 'kubeadm' | 'files' | 'survey' | 'start-checks';

const read = (name: string): string => templateFile(`host/${name}.sh`);

/** The text of a script, in which each line `. ./NAME.sh` is replaced by that file. */
export const hostScript = (name: HostScript): string =>
  read(name).replace(/^\. \.\/([\w-]+)\.sh$/gm, (_, part: string) => read(part));
