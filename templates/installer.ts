// The text of an installer: its shell code, a summary for its reviewer, and the member's files that are not secret.

import { type HostRunMode, hostScript } from './host-scripts.ts';
import { TemplateError } from './quoting.ts';

export interface InstallerText {
  readonly cluster: string;
  readonly member: string;
  readonly host: string;
  readonly run: HostRunMode;
  /** The lines of `--help` that list what it does to the host. */
  readonly effects: readonly string[];
  /** By name, or by path on the host. Each ends with a line break. */
  readonly files: Readonly<Record<string, string>>;
}

const helpText = ({ cluster, member, host, effects }: InstallerText): string => `\
Installs or updates the member ${member} of the cluster ${cluster}. Run it as root on ${host}.
It contains the member's private keys, so delete it afterwards.

usage: sh install-${member}.sh [OPTION...]
  --dry-run           runs the checks, and prints what would change and whether the member would restart
  --uninstall         removes everything but the data, the backups and the account
  --uninstall --data  removes the data as well
  --ignore-quorum     restarts the member although the cluster loses its quorum meanwhile, or starts a new
                      cluster although no other member responds
  --replace-ca        after the cluster's folder was lost: installs although the member trusts another CA
  --recover           after the newest copy of that folder was lost: installs from an older copy
  --help              prints this text

It checks the host first, and then changes only what differs. It
${effects.map((line) => `  ${line}`).join('\n')}
If a running member fails with a new release or new settings, it gets the previous ones back.
Unless it fails, its last line is "result: changed", "result: unchanged", or with --dry-run "result: would change".

All shell code is text in this file. To read it: sed '/^# ARCHIVE$/q' install-${member}.sh | less
Search for these comments:
  MAIN          the steps, in their order
  FILE host.sh  the functions that inspect and change the host
  END OF CODE   up to here, all installers of this release and run mode are identical
  FILE values   this member's names and paths
  FILE /etc/... the files that are installed and are not secret
  ARCHIVE       a tar archive: releases, certificates, keys, other private files, and the data for the checks
`;

function fileSection([name, content]: readonly [string, string]): string {
  if (/^# (FILE |ARCHIVE$)/m.test(content) || !content.endsWith('\n'))
    throw new TemplateError(`${name} can't be a section of an installer`, { name });
  return `# FILE ${name}\n${content}`;
}

/**
 * A tar archive has to follow it.
 * @throws {@link TemplateError}
 */
export function installerText(installer: InstallerText): string {
  const sections = {
    'host.sh': `${hostScript(`${installer.run}-installer`)}# END OF CODE\n`,
    help: helpText(installer),
    ...installer.files,
  };
  return `${hostScript('installer')}\n${Object.entries(sections).map(fileSection).join('')}# ARCHIVE\n`;
}
