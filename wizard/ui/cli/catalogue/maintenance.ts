import { connectionOptions, defineCommand, jsonOption, releaseOptions, restoreOptions } from '../command.ts';

// The commands that maintain and recover a cluster.

export const maintenanceCommands = {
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
};
