import { templateFile } from './files.ts';

/** The run modes for which a host script installs members. */
export type HostRunMode = 'systemd' | 'static-pod';

/** The entry scripts in host/. The other files there are included by these. */
export type HostScript =
  HostRunMode | `${HostRunMode}-installer` | 'installer' | 'kubeadm' | 'files' | 'survey' | 'start-checks';

const assemble = (name: string): string =>
  templateFile(`host/${name}.sh`).replace(/^\. \.\/([\w-]+)\.sh$/gm, (_, part: string) => assemble(part));

/** The text of a script, in which each line `. ./NAME.sh` is replaced by that file. */
export const hostScript = (name: HostScript): string => assemble(name);
