// The README beside the members' trees, for users who install them with their own tools.

import { markdownCode, quoteShellIfNeeded } from './quoting.js';

/** A program or image that each host needs. */
export interface HostProgram {
  /** Markdown: what it is, and where it comes from. */
  readonly description: string;
  /** The file to copy to the hosts, if there is one. */
  readonly file?: string;
  /** The commands that write that file. */
  readonly build: readonly string[];
  /** The commands that install it, as root. */
  readonly install: readonly string[];
}

/** What differs between systemd units and static pods. */
export interface InstallSteps {
  /** Markdown: what a host has to have already. */
  readonly requirements: string;
  readonly programs: readonly HostProgram[];
  /** The commands that start the member and its timers, once the files are in place. */
  readonly start: readonly string[];
  /** The command that applies changed settings; absent if unpacking them does. */
  readonly restart?: string;
}

export interface InstallGuide extends InstallSteps {
  readonly cluster: string;
  readonly members: readonly { readonly name: string; readonly host: string; readonly ports: readonly number[] }[];
  /** `-INSTANCE`, or empty. The folders of a tree get it on the host. */
  readonly suffix: string;
  readonly startsWithAuth: boolean;
  readonly keepsHistory: boolean;
  /** Whether the members' certificates last as long as the CA. */
  readonly isLongLived: boolean;
  /** Absent if the hosts save no backups. */
  readonly hostBackups?: { readonly folder: string; readonly everyHours: number };
  /** Absent unless the portal runs on a member's host. */
  readonly portal?: { readonly member: string; readonly unit: string };
}

const codeBlock = (lines: readonly string[]): string => ['```sh', ...lines, '```'].join('\n');

const renewalParagraphs: readonly string[] = [
  '## Renew certificates',
  '**Renewals and revocations take effect only when you copy the files.** Before the day that `quorate status` names:',
  codeBlock(['quorate cert renew --all --dir ..']),
  'Then pack, copy and unpack as for a change, without a restart. Give the users their renewed kits.',
];

const revocationParagraphs: readonly string[] = [
  '## Certificates',
  "The members' certificates last as long as the CA. `quorate status` announces its expiry a year ahead.",
  '**Revocations take effect only when you copy the files:** pack, copy and unpack as for a change, without a restart.',
];

function packCommand({ members }: InstallGuide): string {
  const names = members.map(({ name }) => quoteShellIfNeeded(name)).join(' ');
  return `(umask 077; for name in ${names}; do tar -cf "member-$name.tar" -C "$name" etc; done)`;
}

function unpackCommands({ suffix }: InstallGuide): readonly string[] {
  const rename = suffix === '' ? '' : ` --transform ${quoteShellIfNeeded(`s,^etc/quorate,&${suffix},`)}`;
  return [`tar -xf member-*.tar -C / --no-same-owner --no-overwrite-dir${rename}`, 'rm member-*.tar'];
}

function hostTable({ members, programs }: InstallGuide): string {
  const rows = members.map(({ name, host, ports }) => {
    const files = [`member-${name}.tar`, ...programs.flatMap(({ file }) => file ?? [])];
    return `| ${markdownCode(host)} | ${files.map(markdownCode).join(', ')} | ${ports.join(', ')} |`;
  });
  return ['| host | files | TCP ports to open |', '| --- | --- | --- |', ...rows].join('\n');
}

function portalParagraphs({ portal }: InstallGuide): readonly string[] {
  if (portal === undefined) return [];
  return [
    `On the host of ${portal.member} only, start the portal. Restart it whenever you copy new files there:`,
    codeBlock([`systemctl enable --now ${portal.unit}`]),
  ];
}

const authParagraphs = ({ startsWithAuth }: InstallGuide): readonly string[] => [
  startsWithAuth
    ? "The members start with the plan's users, and with auth enabled. This step verifies that."
    : '**Until this step, every certificate of the CA can read and write all keys.**',
  'In this folder. The first line waits for the members, whose client ports this machine has to reach:',
  codeBlock(['until quorate status --dir ..; do sleep 5; done', 'quorate bootstrap --yes --dir ..']),
];

function backupParagraphs({ hostBackups }: InstallGuide): readonly string[] {
  if (hostBackups === undefined)
    return [
      'The hosts save no backups. To schedule backups and defragmentation on this machine, run in this folder:',
      codeBlock(['quorate upkeep --install --dir ..']),
    ];
  const { folder, everyHours } = hostBackups;
  return [
    `The hosts' timers save a backup in ${markdownCode(folder)} every ${everyHours} h, the first within about an hour.`,
  ];
}

const updateParagraphs = (guide: InstallGuide): readonly string[] => [
  'Edit `../quorate.yaml`. In this folder, `apply` updates users and roles, and lists the hosts that need new files\n(exit code 2):',
  codeBlock(['quorate apply --live --yes --dir .. || [ $? = 2 ]', packCommand(guide)]),
  'Copy each archive to its host. As root, on one host at a time, waiting until `quorate status` shows it healthy:',
  codeBlock([...unpackCommands(guide), ...(guide.restart === undefined ? [] : [guide.restart])]),
];

export function installGuide(guide: InstallGuide): string {
  const { cluster, requirements, programs, start, keepsHistory } = guide;
  const paragraphs = [
    `# Install the cluster ${cluster}`,
    'Each folder here has the files for one host, including its private keys. `quorate apply` rewrites them, and this page.',
    requirements,
    '## 1. Pack and copy',
    ...programs.map(({ description }) => description),
    'In this folder:',
    codeBlock([...programs.flatMap(({ build }) => build), packCommand(guide)]),
    'Copy these files to an empty folder on each host:',
    hostTable(guide),
    '## 2. Install and start',
    'On each host, as root, in that folder:',
    codeBlock([...programs.flatMap(({ install }) => install), ...unpackCommands(guide), ...start]),
    ...portalParagraphs(guide),
    '## 3. Enable auth',
    ...authParagraphs(guide),
    'Each user has a client kit in `../users/`, with a README.',
    '## 4. Back up',
    ...backupParagraphs(guide),
    ...(keepsHistory ? [] : ['The members compact the history of keys themselves (`auto-compaction-retention`).']),
    'Keep a copy of the parent folder in a safe place: it has the CA key.',
    '## Change the cluster',
    ...updateParagraphs(guide),
    ...(guide.isLongLived ? revocationParagraphs : renewalParagraphs),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
