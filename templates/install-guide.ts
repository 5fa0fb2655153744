// The README beside the members' trees, for users who install them without `quorate deploy` logging in.

import { markdownCode } from './quoting.js';

/** A row of the table of files. */
export interface InstalledFile {
  /** On the host. Names without a folder are beside the first. */
  readonly paths: readonly string[];
  /** Markdown. */
  readonly purpose: string;
}

/** What differs between the engines, and between systemd units and static pods. */
export interface InstallSteps {
  /** Markdown: what a host has to have already. */
  readonly requirements: string;
  /** For static pods: the kubelet's folder. The portal then runs on the administrator's machine. */
  readonly manifestFolder?: string;
  /** Markdown: how the plan changes the unit or the pod. */
  readonly tuning: string;
  /** Markdown: which program the installers have, and how to choose another. */
  readonly release: string;
  /** The options of `deploy --script` that only a new host needs. */
  readonly firstOptions: readonly string[];
  readonly files: readonly InstalledFile[];
  /** Markdown: how to install the trees with another tool. */
  readonly byOtherTools: string;
}

export interface InstallGuide extends InstallSteps {
  readonly cluster: string;
  readonly members: readonly { readonly name: string; readonly host: string; readonly ports: readonly string[] }[];
  readonly startsWithAuth: boolean;
  readonly keepsHistory: boolean;
  /** Whether the members' certificates last as long as the CA. */
  readonly isLongLived: boolean;
  /** Absent if the hosts save no backups. */
  readonly hostBackups?: { readonly folder: string; readonly everyHours: number };
}

const codeBlock = (...lines: readonly string[]): string => ['```sh', ...lines, '```'].join('\n');

function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [headings, headings.map(() => '---'), ...rows];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

const writeCommand = (options: readonly string[]): string =>
  ['quorate deploy --script .', ...options, '--dir ..'].join(' ');

const kubeletParagraphs = (manifestFolder: string): readonly string[] => [
  '## Before you begin',
  'A host that is not a Kubernetes node needs containerd, or CRI-O with podman, and a kubelet in standalone mode.\n' +
    'Run `kubelet --config kubelet.yaml` there as a service that starts at boot, with this file:',
  `\`\`\`yaml
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 127.0.0.1
authentication: { anonymous: { enabled: false }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupDriver: systemd # that of the container runtime
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
staticPodPath: ${manifestFolder}
\`\`\``,
  "The members' logs are in `/var/log/pods/`. If a pod does not appear, the kubelet's log says why.",
];

function installParagraphs({ members, release, firstOptions }: InstallGuide): readonly string[] {
  const rows = members.map(({ name, host, ports }) => [
    markdownCode(host),
    markdownCode(`install-${name}.sh`),
    ports.join(', '),
  ]);
  return [
    '## 1. Write the installers',
    codeBlock(writeCommand(firstOptions)),
    release,
    '## 2. Run one on each host',
    table(['host', 'installer', 'TCP ports to open'], rows),
    'Copy each installer to its host, and run it there as root. The cluster starts when all hosts have theirs.\n' +
      "Installers have the members' private keys, so delete them on the hosts and here.",
    codeBlock('sh install-NAME.sh && rm install-NAME.sh'),
  ];
}

const authParagraphs = ({ startsWithAuth }: InstallGuide): readonly string[] => [
  '## 3. Enable auth',
  startsWithAuth
    ? "The members start with the plan's users, and with auth enabled. This step verifies that."
    : '**Until this step, every certificate of the CA can read and write all keys.**',
  "This machine has to reach the members' client ports:",
  codeBlock('quorate bootstrap --yes --dir ..'),
];

const inviteCommand = 'quorate invite NAME --role ROLE --dir ..';

const portalOnHost: readonly string[] = [
  codeBlock(inviteCommand),
  'The first invitation adds a portal to one host, which then needs a new installer and another open port.',
];

const portalOnThisMachine: readonly string[] = [
  codeBlock('quorate portal --detach --dir ..', inviteCommand),
  'The portal runs on this machine, by default on port 8443. Invited users have to reach it to get and renew their\n' +
    'certificates, so start it again after a reboot. If they know this machine by another address, add `--host ADDRESS`.',
];

const accessParagraphs = ({ manifestFolder }: InstallGuide): readonly string[] => [
  '## Give access',
  'Each user of the plan has a client kit in `../users/`, with a README. To invite a person:',
  ...(manifestFolder === undefined ? portalOnHost : portalOnThisMachine),
  '`quorate user remove NAME --dir ..` ends the access of either.',
];

function backupParagraphs({ hostBackups, manifestFolder }: InstallGuide): readonly string[] {
  if (hostBackups === undefined)
    return [
      'The hosts save no backups. To schedule backups and defragmentation on this machine:',
      codeBlock('quorate upkeep --install --dir ..'),
      ...(manifestFolder === undefined
        ? [
            'Or set `upkeep.onHosts: true` in the plan and run new installers, which add a timer and Quorate to each host.',
          ]
        : []),
    ];
  const { folder, everyHours } = hostBackups;
  return [
    `The hosts' timers save a backup in ${markdownCode(folder)} every ${everyHours} h, the first within about an hour.`,
  ];
}

const changeParagraphs = ({ isLongLived, tuning }: InstallGuide): readonly string[] => [
  '## Change the cluster',
  'Edit `../quorate.yaml`. For users and roles, `quorate apply --dir ..` is enough.\n' +
    '**All else takes effect only with new installers**: settings, revocations and renewals.',
  tuning,
  codeBlock(writeCommand([])),
  'Run them as in step 2, on one host at a time, and stop if one fails. An installer changes only what differs.\n' +
    'If its member needs a restart, it waits until that is healthy again. `quorate plan --live --dir ..` shows what is left.\n' +
    'An installer refuses a restart that would cost the quorum, as while another member is down. `--ignore-quorum` accepts that outage.',
  isLongLived
    ? "The members' certificates last as long as the CA. `quorate status` announces its expiry a year ahead."
    : 'Before the day that `quorate status` names, run `quorate cert renew --all --dir ..` and new installers.\n' +
      'Give the users their renewed kits.',
];

const lostHostParagraphs: readonly string[] = [
  '## Replace a lost host',
  'While a majority of the members runs, name the lost member and the address of a new or emptied host.\n' +
    'The command says what to install:',
  codeBlock('quorate member replace NAME ADDRESS --dir ..'),
  'Without a majority, `quorate recover --dir ..` says what to do.',
];

const fileParagraphs = ({ files, byOtherTools }: InstallGuide): readonly string[] => [
  '## What is installed',
  '`NAME/etc/` has the files of each host, to review them. `quorate apply` rewrites them, and this page.',
  table(
    ['on the host', 'purpose'],
    files.map(({ paths, purpose }) => [paths.map(markdownCode).join(', '), purpose]),
  ),
  byOtherTools,
];

export function installGuide(guide: InstallGuide): string {
  const { cluster, requirements, manifestFolder, keepsHistory } = guide;
  const paragraphs = [
    `# Install the cluster ${cluster}`,
    `${requirements} Run the \`quorate\` commands in this folder.`,
    ...(manifestFolder === undefined ? [] : kubeletParagraphs(manifestFolder)),
    ...installParagraphs(guide),
    ...authParagraphs(guide),
    ...accessParagraphs(guide),
    '## Back up',
    ...backupParagraphs(guide),
    ...(keepsHistory ? [] : ['The members compact the history of keys themselves (`auto-compaction-retention`).']),
    'Keep a copy of the parent folder in a safe place: it has the CA key.',
    ...changeParagraphs(guide),
    ...lostHostParagraphs,
    ...fileParagraphs(guide),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
