// Words of etcdctl, kubectl, terraform, step and systemctl that mean exactly the same as Quorate's, so the translated
// command is run. Words that are only similar belong in advice.ts. A translation that is not a command, such as
// `destroy`, is looked up there.

/** Turns `{ remove: 'delete, rm' }` into a map from each synonym to its meaning. */
const bySynonym = (table: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(table).flatMap(([meant, all]) => all.split(', ').map((typed) => [typed, meant] as const)));

/** Synonyms of the nouns that commands act on. A noun may also follow the verb, as in `delete user`. */
export const nouns = bySynonym({
  user: 'user, users',
  role: 'role, roles',
  member: 'member, members, node, nodes',
  cert: 'cert, certs, certificate, certificates',
  device: 'device, devices',
  snapshot: 'snapshot, snapshots, backup, backups',
  kv: 'kv, keys',
  endpoint: 'endpoint, endpoints',
  ca: 'ca',
  auth: 'auth',
  config: 'config, settings',
  cluster: 'cluster',
});

/** Synonyms of the verbs that follow a noun, as in `user create`. */
export const verbs = bySynonym({
  add: 'create, new',
  remove: 'delete, del, rm',
  list: 'ls',
  show: 'get, describe, inspect, info, view',
});

/** Synonyms of the first words of a command line. `$` means that no other word follows. */
export const phrases = bySynonym({
  'kv get': 'get, kv show',
  'kv put': 'put, kv set',
  'kv del': 'del, kv remove',
  'kv watch': 'watch',
  'up --detach': 'start',
  restart: 'member restart, rollout restart',
  status:
    'health, ps, info, cluster-info, cluster $, cluster show, endpoint $, endpoint health, endpoint status, ' +
    'member status $, member health $, auth status, alarm list',
  plan: 'diff, preview',
  'plan --offline': 'validate, config validate',
  doctor: 'diagnose, check $',
  logs: 'log, member logs',
  compact: 'compaction',
  defrag: 'defragment',
  completion: 'completions',
  invite: 'user invite',
  'user list': 'users $, user show $',
  'user grant': 'user grant-role, user add-role',
  'user revoke': 'user revoke-role, user remove-role',
  'user passwd': 'passwd, user password',
  'role list': 'roles $, role show $',
  'member list': 'members $, nodes $, member show $',
  'device list': 'devices $',
  'cert list':
    'certs $, certificates $, cert show $, cert status $, cert expiry $, cert expiration $, cert check-expiration',
  'cert ca-import': 'ca import',
  'cert crl': 'crl $',
  'cert show ca': 'ca show $, ca fingerprint $',
  'cert revoke': 'ca revoke',
  'snapshot save': 'backup $, cluster backup, snapshot now $, snapshot add, snapshot take',
  'snapshot status': 'snapshot show, snapshot verify, snapshot check',
  'snapshot restore': 'restore',
  'snapshot list': 'snapshots $, backups $, snapshot show $',
  destroy: 'cluster remove',
  init: 'setup $, cluster add $',
  '': 'cluster',
});

/** Synonyms that apply only if the members run on this machine. */
export const localPhrases = bySynonym({ down: 'stop, shutdown' });

/** Options that choose an output format in other tools. */
export const formatOptions: readonly string[] = ['-o', '--output', '-w', '--write-out', '--format'];

/** The values of `formatOptions` that correspond to Quorate's default text output. */
export const textFormats: readonly string[] = ['table', 'wide', 'simple', 'text'];

/**
 * Synonyms of options. One that begins with a command applies only to that command; the others apply to every command
 * that has the translated option. An empty translation drops the option, because it is Quorate's default.
 */
export const options = bySynonym({
  // Without --live, this would only write files.
  '--live --yes': 'apply --auto-approve',
  '--yes': '--auto-approve, --assume-yes',
  '--role': '--roles',
  '--endpoints': '--endpoint',
  '--cacert': '--ca-cert',
  '--san': '--sans, --dns, --ip',
  '--readwrite': '--read-write, --rw',
  '--until': 'user add --expires, user add --expires-in, user grant --expires, user approve --expires',
  '--read': '--read-only, --readonly',
  '--engine': '--store',
  '--expires-within': 'cert list --expires-in, --expiring-within',
  '--lines': 'logs --tail, logs -n',
  '--members': '--nodes, --replicas, --size',
  '--name': 'init --cluster-name',
  '--files-only': '--generate-only, --no-ssh, --no-deploy',
  '--answers': 'init -f, init --file',
  '--ca-cert': 'init --ca, init --cacert, init --ca-file',
  '--port': 'init --client-port, init --base-port',
  '--listen': 'init --bind, apply --bind',
  '--key-type': '--key-algorithm',
  '--etcd': '--etcd-version',
  '--set': '--setting, --etcd-arg, --etcd-flag',
  '--new-key': '--rekey',
  '--detach': '--background',
  '--out': '-o, --output, --out-dir, --output-dir',
  '': 'status --cluster, defrag --cluster, plan --detailed-exitcode, user add --no-password, user show --detail',
});
