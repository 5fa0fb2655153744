import {
  type CliCommand,
  connectionOptions,
  defineCommand,
  jsonOption,
  releaseOptions,
  restartOptions,
  restoreOptions,
} from '../command.ts';
import { accessCommands } from './access.ts';
import { certCommands } from './cert.ts';
import { setupCommands } from './init.ts';
import { kvCommands } from './kv.ts';
import { memberCommands } from './member.ts';
import { portalCommands } from './portal.ts';
import { roleCommands } from './role.ts';
import { snapshotCommands } from './snapshot.ts';
import { userCommands } from './user.ts';

// Declares every command as data. Its code is imported only when it runs, by bin/loaders.ts.

/** The other modes of `deploy` work with the applied plan. */
export const deploysPlan = (
  given: Partial<Record<'certificates' | 'restore' | 'remove' | 'recover', unknown>>,
): boolean => !(given.certificates || given.restore || given.remove || given.recover);

export const catalogue = {
  ...setupCommands,
  adopt: defineCommand({
    summary:
      'write a plan for a cluster that was set up by other means, and report its security problems; the cluster is not changed',
    options: {
      ...connectionOptions,
      '--ca-key <file>': 'the key of --cacert: imports the CA too, and needs no client certificate',
      '--name <name>': 'name of the cluster in the plan; by default etcd',
      '--external': 'another tool, such as Ansible, keeps running the members; kubeadm and k3s are recognised',
      ...jsonOption,
    },
    examples: {
      'quorate adopt --endpoints https://10.0.0.1:2379 --cacert ca.crt --ca-key ca.key':
        'one endpoint is enough; exit code 2 if something is unsafe',
      'quorate adopt': 'updates the members in the plan after kubeadm or another tool has changed them',
    },
    findsEndpoints: true,
  }),
  plan: defineCommand({
    summary:
      'show what apply would change, without changing it; exit code 2 if there are changes, 1 if the plan is refused',
    options: {
      '--live': 'in scripts: a new or stopped cluster also counts as a change',
      '--no-restart': 'on etcd: do not list connections that may be open since a revocation',
      '--offline': 'compare only the files in DIR',
      '--base <file>': 'for a review: compare the plan with this earlier one, without keys or a cluster',
      ...releaseOptions,
      ...jsonOption,
    },
    examples: {
      'quorate plan': 'after an edit of DIR/quorate.yaml',
      'git show origin/main:quorate/quorate.yaml | quorate plan --base /dev/stdin': 'what a branch changes',
      'quorate plan --json | jq .changes': 'machine-readable output',
    },
    effects: { skipsRootKit: true },
  }),
  apply: defineCommand({
    summary: 'make the cluster match DIR/quorate.yaml: files, members, settings, users and roles',
    options: {
      '--set <path=value...>': 'change a field of the plan, as with init; repeatable. Implies --live',
      '--listen <address>':
        'let other machines reach the members on this machine, and a portal, at this address. Implies --live',
      '--san <names...>': "add DNS names or IPs to the members' certificates. Implies --live",
      '--live': 'in scripts: also start or install a new or stopped cluster, instead of only writing its files',
      ...restartOptions,
      '-y, --yes': 'do not ask, even for a CA passphrase',
      ...releaseOptions,
      '--allow-downgrade': 'also switch to an older version, as after reverting an upgrade',
      ...jsonOption,
    },
    examples: {
      'quorate apply': 'at a terminal: lists the changes, asks, and makes them; safe to repeat',
      'quorate apply --yes': 'the same without questions; exit code 2 if something is left to you',
      'quorate apply --set quota-backend-bytes=8G': 'edits the plan, and applies it',
    },
    effects: { changesDir: true, applies: 'plan', endsAccess: true, listsInstallers: true, needsUpload: true },
  }),
  up: defineCommand({
    summary: 'start the members of this machine as they were last applied, and print how to connect',
    arguments: { '[members...]': 'names of members; by default all' },
    options: {
      '-d, --detach': 'return once the members are healthy, and leave them running',
      '--new-cluster': 'start an empty cluster after the data of all members was lost',
      '-y, --yes': 'first apply pending edits of the plan, without asking',
    },
    examples: {
      'quorate up': 'runs until Ctrl-C, which stops the members',
      'quorate up --detach': 'the members run until quorate down',
      'quorate up --detach m3': 'leaves the other members as they are',
    },
    effects: { changesCluster: true, hosts: 'none', applies: 'if-confirmed', controlsMembers: true },
  }),
  down: defineCommand({
    summary: 'stop the members of this machine, and a portal in the background; the data is kept',
    arguments: { '[members...]': 'names of members; by default all, and the portal' },
    options: { '--force': 'stop the named members even if the others lose their quorum', ...jsonOption },
    examples: {
      'quorate down': 'quorate up --detach starts them again',
      'quorate down m3': 'refused if the cluster needs m3 for its quorum',
    },
    effects: {
      changesCluster: true,
      hosts: 'none',
      isUrgent: true,
      controlsMembers: true,
      onlyStops: true,
      skipsRootKit: true,
    },
  }),
  restart: defineCommand({
    summary: 'restart members one at a time, the leader last, without losing the quorum or applying an edit',
    arguments: { '[members...]': 'names of members; by default all' },
    options: { '-y, --yes': 'do not ask, even before a downgrade of etcd', ...jsonOption },
    examples: {
      'quorate restart': 'for members that Quorate does not control, prints the commands; exit code 2',
      'quorate restart m2': 'starts m2 if it is stopped',
    },
    effects: { changesCluster: true, isUrgent: true, controlsMembers: true },
  }),
  status: defineCommand({
    summary: 'show health, leader, Raft and store status of the members, and when certificates expire',
    options: {
      ...connectionOptions,
      ...jsonOption,
      '--html <file>': 'write an HTML page, with users and their permissions',
    },
    examples: {
      'quorate status': 'exit code 1 if a member or the leader is missing',
      'quorate status --html status.html': 'a single file without external resources',
      'quorate status --json | jq .members': 'machine-readable output',
    },
  }),
  doctor: defineCommand({
    summary: 'find problems in DIR, on this machine and in the running cluster, and say how to fix them',
    arguments: {
      '[files...]':
        'check these units, environment, configuration or Compose files, manifests or scripts instead of DIR',
    },
    options: {
      ...connectionOptions,
      '--fix': 'write missing or changed files again, as they were last applied; nothing is deleted',
      '--etcd-version <version>':
        'check the files for this version; by default that of the image, or the installed one',
      ...jsonOption,
    },
    examples: {
      'quorate doctor': 'exit code 1 for errors, 2 for warnings that are not advisory',
      'quorate doctor --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert root.crt --key root.key':
        'a cluster without a plan; one endpoint is enough',
      'quorate doctor /etc/kubernetes/manifests/etcd.yaml': 'a static-pod manifest',
    },
    effects: ({ fix }) => ({ changesDir: fix === true, grantsNothing: true }),
  }),
  deploy: defineCommand({
    copiesNode: true,
    summary: 'install or update the cluster on its hosts over SSH: release, files, members, users and roles',
    arguments: { '[members...]': 'names of members; by default all' },
    options: {
      '-y, --yes': 'do not ask',
      '--dry-run': 'stop after showing the steps in their order, with versions',
      '--certificates': 'upload certificates and revocation lists, and change nothing else',
      ...releaseOptions,
      '--allow-downgrade': 'with --yes: also switch to an older version',
      '--script <folder>': 'for hosts without ssh: write an installer for each, to run there as root',
      '--arch <cpu>': "with --script: the hosts' processor, x64 or arm64; by default that of this machine",
      '--restart': 'also restart the members that are unchanged, one at a time',
      '--restore': 'replace the data of all members with the output of quorate snapshot restore',
      '--remove': 'stop the members and uninstall them; their data is deleted only after a confirmation',
      '--data': 'with --remove --yes: also delete the data',
      '--keep-access': 'do not change users and roles',
      '--replace-ca': 'after DIR was lost: install its new CA on hosts that trust another one; the data is kept',
      '--recover': 'after the newest copy of DIR was lost: continue from this copy, with the revocations of the hosts',
      '--crl <file>': 'with --recover, for hosts without ssh: the revocation list copied from a host',
      ...jsonOption,
    },
    examples: {
      'quorate deploy': 'checks all hosts first, and asks before it changes them; safe to repeat',
      'quorate deploy --etcd 3.6.18': 'downloads that etcd, and installs it on the hosts',
      'quorate deploy --script /media/usb': 'writes install-m1.sh and so on',
      'quorate deploy m2 --dry-run': 'shows the pending changes for the host of m2',
    },
    effects: (given) => ({
      changesDir: given.dryRun !== true,
      changesCluster: true,
      hosts: given.recover === true ? 'none' : given.script === undefined ? 'deploy' : 'read',
      applies: deploysPlan(given) ? 'plan' : 'part',
      endsAccess: deploysPlan(given) && !given.script,
    }),
  }),
  bootstrap: defineCommand({
    summary: 'enable auth on a running cluster, with the users and roles of the plan, and verify it',
    options: {
      ...restartOptions,
      '-y, --yes': 'enable auth without asking; a client that would be locked out may also need --lock-out',
      '--lock-out <names...>': 'on an adopted cluster: give these clients no user, also where --yes alone is refused',
      '--clients <paths...>':
        'on an adopted cluster: certificates of its clients, or folders with them, to check who would be locked out',
      ...jsonOption,
    },
    examples: { 'quorate bootstrap': 'for an etcd that was adopted, or started from plain files; safe to repeat' },
    effects: { changesDir: true, changesCluster: true, applies: 'part', endsAccess: true },
  }),
  upkeep: defineCommand({
    summary:
      'run the maintenance that is due: save a backup, renew certificates and the revocation list, compact and defragment the store',
    options: {
      '--install': 'run it every day, by a systemd timer on this machine',
      '--ca-passphrase-file <file>':
        'with --install: file with the passphrase of the CA key, readable by its owner only',
      '--identity <file>': 'your age key, to pull DIR first if another administrator has changed the cluster',
      '--if-due': 'skip the run if the last one succeeded within the backup interval; for an hourly cron job',
      '--uninstall': 'remove that timer',
      '--status': 'show when each task ran last, its result, and the next run',
      ...jsonOption,
    },
    examples: {
      'quorate upkeep': 'exit code 1 if a task failed; the other tasks still run',
      'quorate upkeep --install': 'on the machine with DIR; installs a system timer as root, otherwise a user timer',
      'quorate upkeep --status': 'exit code 1 if a task failed, or has missed two runs',
    },
    // `upkeep` declares no change, because it runs the steps of a change itself. It can then pull and retry.
    effects: { isUrgent: true },
  }),
  recover: defineCommand({
    summary: 'diagnose a broken cluster, and repair it after showing the steps and what may be lost',
    options: {
      '--replace <members...>':
        'replace these members with new ones: NAME on the same host, NAME=ADDRESS, or NAME=USER@HOST; a host that only has a new address keeps its data',
      '--drop <members...>': 'remove these members, and continue without them',
      '--backup <path>':
        'discard the data of all members, and restore this backup, or the one with the most recent data in this folder',
      ...restoreOptions,
      '--dry-run': 'stop after the explanation; exit code 2 if there is a problem',
      '-y, --yes': 'do not ask',
      ...releaseOptions,
      ...jsonOption,
    },
    examples: {
      'quorate recover': 'for stopped, lost or diverged members, a full store, and expired certificates',
      'quorate recover --replace m2=10.0.0.4 m3=10.0.0.5': 'two hosts are permanently lost; continues from the third',
      'quorate recover --backup /mnt/backups --identity key.txt': 'all data is gone',
    },
    effects: ({ dryRun }) => ({
      changesDir: dryRun !== true,
      changesCluster: true,
      hosts: dryRun === true ? 'read' : 'check',
      isUrgent: true,
      controlsMembers: true,
    }),
  }),
  pull: defineCommand({
    summary:
      'fetch the newest copy of DIR from the hosts or from the backups; needs the age key of an admin listed in the plan',
    options: {
      '--identity <file>': 'your age key',
      '--fingerprint <hash>':
        "fingerprint of the cluster's signing key; by default from a comment in your key file, or from DIR",
      '--host <host>': "SSH destination of a member's host; by default the hosts in the plan in DIR",
      '--from <path>': 'a copy, or a folder with copies, instead of hosts',
      ...jsonOption,
    },
    examples: {
      'quorate pull --identity key.txt': 'after another administrator has changed the cluster',
      'quorate pull --identity key.txt --host admin@10.0.0.1': 'on a new machine, or in a CI job',
      'quorate pull --identity key.txt --from backups': 'after all hosts were lost; then quorate recover',
    },
    effects: { skipsRootKit: true },
  }),
  logs: defineCommand({
    summary: "print the end of the members' logs",
    arguments: { '[members...]': 'names of members; by default all' },
    options: { '--lines <n>': 'number of lines of each member; by default 20' },
    examples: { 'quorate logs m2 --lines 200': 'over SSH, if it runs on a host' },
    effects: { skipsRootKit: true },
  }),
  compact: defineCommand({
    summary: 'delete the history of keys; their current values stay',
    arguments: { '[revision]': 'the oldest revision to keep; by default the current one' },
    options: { ...connectionOptions, '-y, --yes': 'do not ask', ...jsonOption },
    examples: { 'quorate compact': 'clients that watch from an older revision have to read their keys again' },
  }),
  defrag: defineCommand({
    summary: 'return unused space to the disks: one member at a time, the leader last',
    options: { ...connectionOptions, ...jsonOption },
    examples: { 'quorate defrag': 'all members have to be healthy' },
  }),
  monitoring: defineCommand({
    summary: 'write a configuration and alert rules for Prometheus, and a dashboard for Grafana',
    arguments: { '<folder>': 'where to write them, with a client certificate for Prometheus' },
    options: jsonOption,
    examples: { 'quorate monitoring /etc/prometheus/demo': 'run it again after the members or the CA change' },
    effects: { changesDir: true, grantsNothing: true },
  }),
  ...certCommands,
  ...userCommands,
  env: defineCommand({
    summary: "print the variables with which etcdctl uses a user's client kit",
    arguments: { '[user]': 'by default root' },
    examples: { 'eval "$(quorate env ann)"': 'etcdctl then signs in as ann' },
  }),
  ...roleCommands,
  ...portalCommands,
  ...memberCommands,
  ...accessCommands,
  ...kvCommands,
  ...snapshotCommands,
  serve: {
    kind: 'passed',
    summary: "run one member of the included store; takes etcd's flags and ETCD_* variables",
    examples: { 'quorate serve --help': 'lists the flags' },
  } as const,
  kubeadm: defineCommand({
    summary: 'add a user for the Kubernetes API server, and print the configuration for kubeadm init',
    options: {
      '--api-version <version>': 'v1beta4 by default; v1beta3 for Kubernetes 1.30 and older',
      '-y, --yes': "upload to the plan's controlPlane.hosts without asking",
      ...jsonOption,
    },
    examples: {
      'quorate kubeadm > kubeadm.yaml': 'the certificates for the control plane are in DIR/kubeadm',
      'quorate kubeadm --api-version v1beta3': 'for Kubernetes 1.22 to 1.30',
    },
    effects: { changesDir: true },
  }),
  program: defineCommand({
    copiesNode: true,
    summary: 'package Quorate with its Node.js in one file, for hosts without Node.js or internet',
    arguments: { '<file>': 'the output; its extension chooses the format: .tar.gz, .deb or .image.tar' },
    options: {
      '--arch <cpu>': 'x64 or arm64; by default that of this machine',
      '--node <file>': 'an official Node.js archive to use, or a version to download',
      ...jsonOption,
    },
    examples: {
      'quorate program quorate.tar.gz': 'for any Linux of the same architecture with glibc 2.34 or later',
      'quorate program quorate-arm64.tar.gz --arch arm64': 'downloads Node.js and native packages for arm64',
      'quorate program quorate.deb': 'a package for Debian and Ubuntu',
      'quorate program quorate.image.tar': 'builds the container image that the static pod manifests refer to',
    },
    effects: { skipsRootKit: true },
  }),
  completion: defineCommand({
    summary: 'print a script that completes commands, options, files and names in your shell',
    arguments: { '<shell>': 'bash, zsh or fish' },
    examples: {
      'source <(quorate completion bash)': 'in ~/.bashrc; the same for zsh in ~/.zshrc, after compinit',
      'quorate completion fish > ~/.config/fish/completions/quorate.fish': 'for fish',
    },
    effects: { skipsRootKit: true },
  }),
  version: defineCommand({
    summary: 'print the version',
    examples: { 'quorate version': 'the same as quorate --version' },
    effects: { skipsRootKit: true },
  }),
};

export type Catalogue = typeof catalogue;

export const commands: readonly CliCommand[] = Object.entries(catalogue).map(([name, command]) => ({
  name,
  ...command,
}));

/** The commands that `quorate --help` describes, each on one line of 80 columns. */
export const everydayCommands: Readonly<Record<string, string>> = {
  init: 'set up a cluster here or on servers, or only write its files',
  status: 'show health, leader, and when certificates expire',
  plan: 'show what an edit of DIR/quorate.yaml would change',
  apply: 'make the cluster match DIR/quorate.yaml',
  up: 'start the members on this machine',
  down: 'stop them; their data is kept',
  user: 'add, list and remove users, and grant them roles',
  role: 'define which keys a role can read and write',
  invite: 'create a link with which a user gets a certificate',
  cert: 'list, issue, renew, revoke and export certificates',
  snapshot: 'save and restore backups',
  doctor: 'find problems, and say how to fix them',
};

/** The sections of `quorate help --all`: each heading with its commands or command groups, the most common first. */
export const helpSections: Readonly<Record<string, readonly string[]>> = {
  'Set up a cluster': ['init', 'deploy', 'up', 'down', 'plan', 'apply', 'adopt', 'kubeadm'],
  'Check it': ['status', 'doctor', 'logs', 'kv', 'monitoring'],
  'Give access': ['user', 'role', 'env', 'invite', 'join', 'portal', 'device', 'access', 'bootstrap'],
  'Maintain and recover it': [
    'upkeep',
    'cert',
    'member',
    'restart',
    'snapshot',
    'recover',
    'pull',
    'compact',
    'defrag',
  ],
  Other: ['serve', 'program', 'completion', 'version', 'help'],
};

/** The description of each command group, by its first word. */
export const commandGroups: Readonly<Record<string, string>> = {
  cert: 'issue, renew, revoke, export and verify certificates; manage the CA',
  access: 'manage users, roles and permissions of any etcd-compatible cluster as code',
  user: 'add and remove users, grant them roles, and export, renew or reset their kits',
  role: 'create, list, change and remove roles',
  device: 'list and revoke the devices of users',
  member: 'list, add, remove and replace members of a cluster',
  kv: 'read, write and watch keys of any etcd-compatible cluster',
  snapshot: 'save, verify and restore snapshots',
};

/** The introduction to a group's own help. */
export const groupNotes: Readonly<Record<string, string>> = {
  user: 'For an application, use "user add", which creates its key here. For a person, use "quorate invite": the key is created on their machine, and the certificate can renew automatically.',
};
