import { connectionOptions, defineCommand, jsonOption, releaseOptions, restoreOptions } from '../command.ts';

// The commands of the group `snapshot`, in the order of its --help.

export const snapshotCommands = {
  'snapshot save': defineCommand({
    summary: "save keys, leases, users and roles to a file that etcd's tools can read",
    arguments: {
      '[file]': 'file to write; by default CLUSTER-TIME.db in DIR/backups/saved, or without DIR in this folder',
    },
    options: {
      '--endpoint <url>': 'member to save from; by default the most up-to-date one',
      '--force': 'overwrite an existing file',
      ...connectionOptions,
      ...jsonOption,
    },
    examples: {
      'quorate snapshot save': 'prints the name of the file',
      'quorate snapshot save /backup/demo.db --force': 'from cron, overwriting the last one',
    },
  }),
  'snapshot list': defineCommand({
    summary: "list the backups here and on the members' hosts, your saved snapshots, and those that undo a restore",
    options: jsonOption,
    examples: {
      'quorate snapshot list': 'exit code 1 if a host could not be asked',
      'quorate snapshot list --json | jq -r .backups[0].name': 'the latest one',
    },
  }),
  'snapshot status': defineCommand({
    summary: 'verify a snapshot of either engine and show what it contains',
    arguments: { '<file>': 'a snapshot, or the db file from the data folder of a stopped etcd' },
    options: jsonOption,
    examples: {
      'quorate snapshot status demo.db': 'exit code 1 if it is damaged',
      'quorate snapshot status demo.db --json | jq .revision': 'machine-readable output',
    },
  }),
  'snapshot restore': defineCommand({
    summary: 'restore the whole store or deleted keys from a snapshot of either engine',
    arguments: { '<file>': 'the snapshot, or a name from snapshot list' },
    options: {
      '--prefix <prefix>': 'only put the missing keys with this prefix back into the running store',
      ...restoreOptions,
      '--data-dir <dir>': 'restore a single member into this data folder; a snapshot with users needs --keep-users',
      '--engine <engine>':
        "with --data-dir: included or etcd; by default the plan's engine, and included without a plan",
      '--wal-dir <dir>': 'with --data-dir: folder for the write-ahead log',
      '--name <name>': 'with --data-dir: name of the member',
      '--initial-cluster <members>': 'with --data-dir: NAME=URL,… of all members',
      '--initial-cluster-token <token>': 'with --data-dir: the token that the member will be started with',
      '--initial-advertise-peer-urls <urls>': 'with --data-dir: peer URLs of the member',
      '-y, --yes': 'restore without asking',
      ...releaseOptions,
      ...jsonOption,
    },
    examples: {
      'quorate snapshot restore demo.db': 'undoes all later writes; users and roles stay as they are',
      'quorate snapshot restore demo.db --prefix /app/': 'undoes a deletion, and keeps all later writes',
      'quorate snapshot restore other.db --keep-users': 'moves another cluster here, with its users',
      'quorate snapshot restore demo.db --keep-users --data-dir /var/lib/quorate --name m1 --initial-cluster m1=https://a:2380,m2=https://b:2380 --initial-advertise-peer-urls https://a:2380':
        'on the host of a member; use the same file on each host',
    },
    effects: ({ dataDir }) => ({ changesDir: dataDir === undefined, isUrgent: true, controlsMembers: true }),
  }),
};
