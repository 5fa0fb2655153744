import { connectionOptions, defineCommand, jsonOption } from '../command.ts';

// The commands that start, stop and check the members.

export const runningCommands = {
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
};
