// Generates the README for users who install the members' files themselves, instead of letting `quorate deploy` log in
// over SSH.

import { markdownCode } from './quoting.ts';

/** A row of the README's table of installed files. */
export interface InstalledFile {
  /** The paths on the host. A name without a folder is in the same folder as the first path. */
  readonly paths: readonly string[];
  /** What the files are for, in Markdown. */
  readonly purpose: string;
}

/** The parts of the README that depend on the engine, and on whether members run as systemd units or static pods. */
export interface InstallSteps {
  /** A Markdown text that says what a host needs before the installation. */
  readonly requirements: string;
  /** Set only for static pods: the kubelet's manifest folder. The portal then runs on the administrator's machine. */
  readonly manifestFolder?: string;
  /** A Markdown text that says how to customise the unit or the pod in the plan. */
  readonly tuning: string;
  /** A Markdown text that says which release the installers contain, and how to choose another. */
  readonly release: string;
  /** The options of `deploy --script` that only a new host needs. */
  readonly firstOptions: readonly string[];
  readonly files: readonly InstalledFile[];
  /** A shell command that checks a member's health from its own host. */
  readonly healthCommand: string;
  /** A Markdown text that says how to install the members' files with another tool. */
  readonly byOtherTools: string;
}

export interface InstallGuide extends InstallSteps {
  readonly cluster: string;
  readonly members: readonly { readonly name: string; readonly host: string; readonly ports: readonly string[] }[];
  /** Whether the members' files alone start the cluster with auth. Installers always do. */
  readonly startsWithAuth: boolean;
  readonly keepsHistory: boolean;
  /** Whether the members' certificates last as long as the CA. */
  readonly isLongLived: boolean;
  /** Where and how often the hosts save backups. Absent if they save none. */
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

const installersOnlyParagraph: string =
  '**Once you have written installers, use only them for the first start.** They start etcd with auth enabled, so the\n' +
  "users' kits are written with them. Started from the plain files, etcd would give each of those kits full access.";

function installParagraphs({ members, release, firstOptions, startsWithAuth }: InstallGuide): readonly string[] {
  const rows = members.map(({ name, host, ports }) => [
    markdownCode(host),
    markdownCode(`install-${name}.sh`),
    ports.join(', '),
  ]);
  return [
    ...(startsWithAuth ? [] : [installersOnlyParagraph]),
    '## 1. Write the installers',
    'If this folder has the files `install-NAME.sh`, go to step 2: they contain the programs that you chose. Otherwise run:',
    codeBlock(writeCommand(firstOptions)),
    release,
    '## 2. Run one on each host',
    table(['host', 'installer', 'TCP ports to open'], rows),
    'Copy each installer to its host, and run it there as root. The cluster starts once all of them have run,\n' +
      "with the plan's users and with auth enabled.\n" +
      "The installers contain the members' private keys, so delete them afterwards, on the hosts and in this folder.",
    codeBlock('sh install-NAME.sh && rm install-NAME.sh'),
    'To review an installer first, run it with `--help`, which lists what it installs and how to read its code.\n' +
      'On the host, `--dry-run` runs its checks, and prints what would change and whether the member would restart.',
  ];
}

const inviteCommand = 'quorate invite NAME --role ROLE --dir ..';

const portalOnHost: readonly string[] = [
  codeBlock(inviteCommand),
  'Invited users get their certificates from a web server, the portal. The first invitation adds it to the files of one\n' +
    "host, and names that host. Write the installers again, run the one for that host, and open the portal's port,\n" +
    'by default 8443.',
];

const portalOnThisMachine: readonly string[] = [
  codeBlock('quorate portal --detach --dir ..', inviteCommand),
  'The first command starts the portal, the web server where invited users get and renew their certificates. It runs on\n' +
    'this machine, by default on port 8443, and you have to start it again after a reboot. If users reach this machine at\n' +
    'another address than the one in the invitation, add `--host ADDRESS`.',
];

const accessParagraphs = ({ manifestFolder }: InstallGuide): readonly string[] => [
  '## Give access',
  'Each user in the plan, `../quorate.yaml`, has a folder in `../users/` with a certificate, its key and a README.\n' +
    'Copy this client kit to the machine that needs access. To send a person a link instead, invite them:',
  ...(manifestFolder === undefined ? portalOnHost : portalOnThisMachine),
  "To end a user's access, run `quorate user remove NAME --dir ..`. That deletes the user at once. Then write and run\n" +
    'the installers again, so that the members also reject the revoked certificate.',
];

function backupParagraphs({ hostBackups, manifestFolder }: InstallGuide): readonly string[] {
  if (hostBackups === undefined)
    return [
      'The hosts save no backups. To schedule backups and defragmentation on this machine:',
      codeBlock('quorate upkeep --install --dir ..'),
      ...(manifestFolder === undefined
        ? [
            'To have the hosts do that instead, set `upkeep.onHosts: true` in the plan, and write and run the installers again.\n' +
              'They then install Quorate and a timer on each host.',
          ]
        : []),
    ];
  const { folder, everyHours } = hostBackups;
  return [
    `A timer on each host saves a backup in ${markdownCode(folder)} every ${everyHours} h, starting within about an hour.`,
  ];
}

const changeParagraphs = ({ isLongLived, tuning }: InstallGuide): readonly string[] => [
  '## Change the cluster',
  'Edit the plan, `../quorate.yaml`. If you have only added users or changed roles, run `quorate apply --dir ..`.\n' +
    '**Every other change takes effect only when you run new installers.** That includes settings, and revoked or\n' +
    'renewed certificates. Write the installers again:',
  codeBlock(writeCommand([])),
  'Run them as in step 2, on one host at a time, and stop if one fails. An installer changes only what differs.\n' +
    'If it has to restart the member, it waits until the member is healthy again.\n' +
    '`quorate apply --dir ..` lists the members that still need a new installer.',
  'An installer refuses a restart that would leave the cluster without a quorum, for example while another member is down.\n' +
    'To accept that outage, run the installer with `--ignore-quorum`.',
  tuning,
  isLongLived
    ? "The members' certificates last as long as the CA. `quorate status` tells you a year before the CA expires."
    : '`quorate status` shows when the certificates expire. Before then, run `quorate cert renew --all --dir ..`,\n' +
      'write and run the installers again, and give the users their renewed kits.',
];

const lostHostParagraphs: readonly string[] = [
  '## Replace a lost host',
  'If a majority of the members is still running, pass the name of the lost member and the address of a new or wiped\n' +
    'host to this command. It tells you what to install:',
  codeBlock('quorate member replace NAME ADDRESS --dir ..'),
  'Without a majority, `quorate recover --dir ..` says what to do.',
];

const fileParagraphs = ({ files, byOtherTools, startsWithAuth }: InstallGuide): readonly string[] => [
  '## What is installed',
  "You can review each member's files in `NAME/etc/`. Don't edit them or this page: `quorate apply` overwrites both.",
  table(
    ['on the host', 'purpose'],
    files.map(({ paths, purpose }) => [paths.map(markdownCode).join(', '), purpose]),
  ),
  byOtherTools,
  ...(startsWithAuth
    ? []
    : [
        'From these files alone, etcd starts with auth disabled. Once all members run, `quorate bootstrap --yes --dir ..` on\n' +
          'this machine enables it, and writes the kits of the users with limited roles.',
      ]),
];

export function installGuide(guide: InstallGuide): string {
  const { cluster, requirements, manifestFolder, keepsHistory } = guide;
  const paragraphs = [
    `# Install the cluster ${cluster}`,
    `${requirements} Run the \`quorate\` commands in this folder.`,
    ...(manifestFolder === undefined ? [] : kubeletParagraphs(manifestFolder)),
    ...installParagraphs(guide),
    ...accessParagraphs(guide),
    '## Check a member',
    'Run `quorate status --dir ..` here. Or run this as root on a host that has etcdctl:',
    codeBlock(guide.healthCommand),
    '## Back up',
    ...backupParagraphs(guide),
    ...(keepsHistory
      ? []
      : ['The members delete old revisions of keys automatically, as set by `auto-compaction-retention`.']),
    "Also back up the parent folder in a safe place: it contains the only copy of the CA's key.",
    ...changeParagraphs(guide),
    ...lostHostParagraphs,
    ...fileParagraphs(guide),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
