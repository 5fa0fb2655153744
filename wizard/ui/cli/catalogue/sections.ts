// How the help groups the commands.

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
