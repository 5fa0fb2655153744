import { defineCommand, yesOption } from '../command.ts';

export const setupCommands = {
  init: defineCommand({
    isDefault: true,
    summary: 'set up a cluster on this machine or on servers, or manage it from a menu',
    arguments: {
      '[hosts...]': 'servers to install it on over SSH: [NAME=][USER@]HOST; localhost installs a service here',
    },
    options: {
      '--files-only': "only write the hosts' certificates and systemd units",
      '--installers': 'with --files-only: also write an installer per host',
      '--static-pods': 'static pod manifests instead of systemd units',
      '--statefulset': 'write the manifests of a StatefulSet for Kubernetes',
      '--members <count>': 'members on this machine, or pods: 1, 3 (default), 5 or 7',
      '--listen <address>':
        'let other machines reach the members on this one, and a portal for invitations, at this address',
      '--name <name>': 'name of the cluster; by default demo',
      '--engine <engine>': 'included, which is the default, or etcd',
      '--for <application>':
        'create the user and role for app, which is the default, kubernetes, patroni, coredns, traefik or http',
      '--port <port>': 'client port, by default 2379; peers use the next one',
      '--data-dir <folder>': 'where the members keep their data',
      '--san <names...>': "more DNS names or IPs for the members' certificates",
      '--key-type <type>': 'ecdsa-p384 (default), ecdsa-p256, ed25519, rsa-2048, …',
      '--ca-cert <file>': 'your own CA, with its chain: PEM or PKCS#12',
      '--ca-key <file>': 'the key of that CA, for PEM',
      '--set <path=value...>':
        'any field of the plan, as in Helm; repeatable. Such as cluster.settings.quota-backend-bytes=8G (etcd flags), cluster.systemd.Service.MemoryMax=4G (any directive), cluster.pod.resources.limits.memory=4Gi, pki.certDays=90, pki.caDays=1825, members[0].name=a, upkeep.backups.keep=30',
      '--days <n>': 'validity of certificates',
      '--ca-days <n>': 'validity of the CA',
      '--peer-port <port>': 'port for the traffic between members',
      '--image <image>': 'container image of pods',
      '--service-user <name>': 'account that runs the systemd units',
      '--memory-max <size>': 'MemoryMax of the systemd units',
      '--cpu-quota <percent>': 'CPUQuota of the systemd units',
      '--limit-nofile <n>': 'LimitNOFILE of the systemd units',
      '--etcd [file]': 'use etcd; a version, archive or binary selects which one',
      '--node <file>': 'the Node.js for the servers: a version or archive',
      '--program <file>': 'with --installers: a release from quorate program',
      '--arch <cpu>': "with --installers: the hosts' processor, x64 or arm64",
      '--answers <file>': 'take the answers from a plan file; - reads stdin',
      ...yesOption,
      '--dry-run': 'only check the servers, if any, and show the plan',
    },
    examples: {
      quorate: 'asks questions; the defaults create a three-member cluster on this machine',
      'quorate init --yes --dir demo': 'the same without questions, in ./demo',
      'quorate init --listen 192.168.1.20 --yes': 'a cluster on this machine, to which you can invite colleagues',
      'quorate init ubuntu@db1 ubuntu@db2 ubuntu@db3 --for patroni --yes':
        'installs a cluster for Patroni on three servers',
      'quorate init 10.0.0.1 10.0.0.2 10.0.0.3 --files-only --set pki.certDays=90':
        'writes systemd units and 90-day certificates for you to copy',
      'quorate init 10.0.0.1 10.0.0.2 10.0.0.3 --files-only --installers':
        'also writes a script that installs each host',
      'quorate init --answers plan.yaml --dry-run': 'shows what a plan would create',
    },
    effects: ({ dryRun }) => ({
      changesCluster: dryRun !== true,
      hosts: 'none',
      applies: 'plan',
      listsInstallers: true,
    }),
  }),
};
