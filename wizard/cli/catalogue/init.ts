import { defineCommand, yesOption } from '../command.js';

export const setupCommands = {
  init: defineCommand({
    isDefault: true,
    summary: 'set up a cluster on this machine or on servers, or manage it from a menu',
    arguments: {
      '[hosts...]':
        'servers to install it on, as for ssh: [USER@]HOST, after NAME= to name its member; localhost installs a service here',
    },
    options: {
      '--files-only': 'only write certificates, systemd units and a README for these hosts; logs in to none',
      '--static-pods': 'static pod manifests for these hosts, instead of systemd units',
      '--members <count>': 'the number of members on this machine: 1, 3, 5 or 7; by default 3',
      '--name <name>': 'name of the cluster; by default demo',
      '--engine <engine>': 'included, which is the default, or etcd',
      '--for <application>':
        'create the user and role for app, which is the default, kubernetes, patroni, coredns or traefik',
      '--etcd <file>':
        'the etcd for the servers, or for this machine if it has none: a version to download, an official archive, or the binary',
      '--node <file>': 'the Node.js for the servers: an official archive, or a version to download',
      '--answers <file>': 'take the answers from a plan file; - reads it from stdin',
      ...yesOption,
      '--dry-run': 'only check the servers, if any, and show the plan',
    },
    examples: {
      quorate: 'asks questions; the defaults create a three-member cluster on this machine',
      'quorate init --yes --dir demo': 'the same without questions, in ./demo',
      'quorate init ubuntu@db1 ubuntu@db2 ubuntu@db3 --for patroni --yes':
        'installs a cluster for Patroni on three servers',
      'quorate init 10.0.0.1 10.0.0.2 10.0.0.3 --files-only': 'writes systemd units and certificates for you to copy',
      'quorate init --answers plan.yaml --dry-run': 'shows what a plan would create',
    },
    changesCluster: ({ dryRun }) => dryRun !== true,
    hosts: () => 'none',
  }),
};
