import { defineCommand, jsonOption, releaseOptions, restartOptions } from '../command.ts';

// The commands that install a cluster, and enable its auth.

/** The other modes of `deploy` work with the applied plan. */
export const deploysPlan = (
  given: Partial<Record<'certificates' | 'restore' | 'remove' | 'recover', unknown>>,
): boolean => !(given.certificates || given.restore || given.remove || given.recover);

export const deployCommands = {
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
};
