// Every command that changes something, in each of its modes. See README.md.

export interface Row {
  /** FILES stands for a folder outside DIR. */
  readonly line: string;
  /** Appended to the line, it has to be refused. By default it is a surplus argument. */
  readonly bad?: string;
  /** Commands that have to run first. JOIN uses the invitation of the one before it. */
  readonly given?: readonly string[];
  /** The pending edits that it applies. `files` only writes the members' files. */
  readonly applies?: readonly ('roles' | 'members' | 'files')[];
  /** The pending edits with which it is refused, because it would change the same list or can't apply them. */
  readonly refuses?: readonly ('roles' | 'members')[];
  /** Its job is to restart members or to rewrite their files. */
  readonly changesMembers?: true;
  /** It keeps what it has done if the store does not respond. */
  readonly savesFirst?: true;
  /** It changes no member, user or revocation, so it does not check whether DIR is an outdated copy. */
  readonly runsInAnyCopy?: true;
  /** Another exit code than 0 with which it may succeed. */
  readonly code?: number;
  /** By default, a second run succeeds and changes nothing. One that `repeats` may change files besides the plan. */
  readonly second?: 'refused' | 'repeats';
  /** Its second run presents a new certificate, which the member would reject if the command's clock were ahead. */
  readonly needsTrueClock?: true;
  /** What the second run has to print. */
  readonly prints?: RegExp;
}

const invited = ['invite kim --role writer --json'];
const waiting = ['invite kim --role writer --approve --json', 'JOIN'];
const rotating = ['cert rotate-ca'];
const rotation = { changesMembers: true } as const;
const reissues = { second: 'repeats', needsTrueClock: true } as const;
const saved = ['snapshot save FILES/backup.db'];

export const accessRows: readonly Row[] = [
  { line: 'user add eve --role writer', bad: 'typo' },
  { line: 'user add eve ivy --read /e/ --until 2098-01-31', bad: '--role typo' },
  { line: 'user add eve --role root --password --long-lived', bad: '--until yesterday' },
  { line: 'user add eve --role writer --password-stdin', bad: '--until yesterday' },
  { line: 'user add pg --for patroni', bad: '--role typo' },
  { line: 'user add eve --read /e/ --pack FILES/eve.kit', bad: '--pack FILES/people.csv/eve.kit', second: 'refused' },
  { line: 'user add ann bob --pack FILES/kits', bad: '--until 2098-01-31', second: 'refused' },
  { line: 'user approve FILES/joe.csr --role writer', bad: 'typo' },
  { line: 'user add joe --csr FILES/joe.csr --read /joe/', bad: '/joe/*' },
  { line: 'user add --from FILES/people.csv --until 90d', bad: 'typo' },
  { line: 'user grant bob writer', bad: 'typo' },
  { line: 'user grant app --read /x/ --until 2098-01-31', bad: '--write /y/*' },
  { line: 'user revoke bob bob-reader', bad: 'typo', savesFirst: true },
  { line: 'user revoke bob --read /bob/', bad: '/bob/*' },
  { line: 'user revoke ann --write /app/', bad: '--read /app/part/' },
  { line: 'user remove ann bob', bad: 'root', savesFirst: true, second: 'repeats' },
  { line: 'user reset bob', savesFirst: true, second: 'repeats', needsTrueClock: true },
  { line: 'user passwd bob', second: 'repeats' },
  { line: 'user passwd bob --password-stdin', second: 'repeats' },
  { line: 'user renew bob', second: 'repeats' },
  { line: 'role add ops --read /ops/', bad: '--preset typo' },
  { line: 'role grant writer --read /more/', bad: '/more/*', refuses: ['roles'] },
  { line: 'role revoke writer --write /app/', bad: '--read /app/part/', savesFirst: true },
  { line: 'role remove unused', second: 'refused' },
  { line: 'invite kim --role writer', bad: 'typo', second: 'repeats' },
  { line: 'invite kim --approve --read /k/', given: invited, bad: '--role typo', second: 'repeats' },
  { line: 'invite --from FILES/people.csv --until 90d', bad: '--for 99d', second: 'repeats', prints: /^lee,.*^max,/ms },
  { line: 'invite kim --withdraw', given: invited, second: 'refused' },
  { line: 'user approve kim', given: waiting, bad: '--role typo', second: 'refused' },
  { line: 'user reject kim', given: waiting, second: 'refused' },
  { line: 'device revoke laptop', given: [...invited, 'JOIN'] },
  { line: 'portal --prepare' },
  { line: 'portal admin', given: invited },
  { line: 'kubeadm', bad: '--api-version typo' },
];

export const clusterRows: readonly Row[] = [
  { line: 'init', refuses: ['roles', 'members'], bad: '--set typo=1' },
  { line: 'apply', applies: ['roles', 'members'] },
  { line: 'apply --live', applies: ['roles', 'members'] },
  { line: 'apply --set pki.certDays=400', bad: '--set pki.certDays=soon', applies: ['roles', 'members'] },
  {
    line: 'apply --san a.test --san b.test --set certDays=9 --set pki.certDays=400 --set ETCD_LOG_LEVEL=warn',
    bad: '--set days=400',
    applies: ['roles', 'members'],
  },
  { line: 'restart m1 m1', bad: 'typo', second: 'repeats' },
  { line: 'up --detach', applies: ['roles', 'members'] },
  { line: 'up m1 --detach', bad: 'typo' },
  { line: 'down' },
  { line: 'down m1', bad: 'typo' },
  { line: 'down m1 --force', bad: 'typo' },
  { line: 'bootstrap', applies: ['roles'] },
  { line: 'access apply', applies: ['roles'], bad: '--file FILES/typo.yaml' },
  { line: 'access apply --prune', applies: ['roles'] },
  { line: 'doctor --fix', code: 2, bad: '--etcd-version typo' },
  { line: 'upkeep', savesFirst: true, second: 'repeats' },
  { line: 'recover', changesMembers: true, bad: '--drop typo' },
  { line: 'monitoring FILES/monitoring', second: 'repeats', runsInAnyCopy: true },
  { line: 'member add m2 SECOND', changesMembers: true },
  { line: 'member add m2=SECOND', bad: 'SECOND', changesMembers: true },
  { line: 'member add m2', bad: 'not/an/address', changesMembers: true },
  { line: 'member remove m2', given: ['member add m2 SECOND'], changesMembers: true },
  { line: 'snapshot save FILES/backup.db', second: 'refused', runsInAnyCopy: true },
  {
    line: 'snapshot restore FILES/backup.db',
    given: saved,
    changesMembers: true,
    second: 'repeats',
  },
  { line: 'snapshot restore FILES/backup.db --prefix /app/', given: ['kv put /app/a 1', ...saved] },
  { line: 'cert issue client tool', bad: '--days 0', second: 'refused', runsInAnyCopy: true },
  { line: 'cert export bob', bad: '--legacy', second: 'refused', runsInAnyCopy: true },
  { line: 'cert revoke bob', bad: 'typo' },
  { line: 'cert revoke ann --reason key-compromise', bad: '--reason typo', savesFirst: true },
  { line: 'cert crl --renew', bad: '--days 0', second: 'repeats' },
  { line: 'cert renew bob --new-key', bad: 'typo', ...reissues },
  { line: 'cert renew --all', bad: '--days 0', ...reissues },
  { line: 'cert rotate-ca', ...rotation, ...reissues },
  { line: 'cert rotate-ca --new-keys', ...rotation, ...reissues, savesFirst: true },
  { line: 'cert rotate-ca --finish', ...rotation, given: rotating },
  { line: 'cert rotate-ca --cancel', ...rotation, given: rotating },
  { line: 'cert ca-request' },
  { line: 'cert passphrase --remove', given: ['cert passphrase'] },
];

export const hostRows: readonly Row[] = [
  { line: 'deploy', applies: ['roles', 'members'] },
  { line: 'deploy --restart --keep-access', applies: ['members'], second: 'repeats' },
  { line: 'restart', second: 'repeats' },
  { line: 'deploy --certificates' },
  { line: 'deploy --script FILES', applies: ['files'], second: 'repeats' },
  { line: 'deploy --recover', second: 'repeats' },
  { line: 'user remove eve', savesFirst: true, second: 'repeats' },
];

/** The modes that have no row, by reason. Their own tests are held to the rule of `test/support/refusals.ts`. */
export const withoutRow: Readonly<Record<string, readonly string[]>> = {
  'it needs a DIR without a cluster or a CA': [
    'init --files-only',
    'init --installers',
    'init --static-pods',
    'init --statefulset',
    'cert ca-import',
    'cert ca-install',
  ],
  'it needs lost members, or another CA or release': [
    'member replace',
    'up --new-cluster',
    'deploy --restore',
    'deploy --replace-ca',
    'deploy --allow-downgrade',
    'apply --allow-downgrade',
  ],
  'it only lifts a refusal': [
    'cert rotate-ca --self-signed',
    'cert issue --before-auth',
    'user approve --before-auth',
    'user add --before-auth',
  ],
  'it ends the cluster': ['deploy --remove', 'deploy --data'],
  'it only matters on etcd: test/wizard/operations/credentials/': [
    'apply',
    'bootstrap',
    'access apply',
    'user revoke',
    'user remove',
    'user passwd',
    'user reset',
    'role revoke',
    'cert revoke',
    'device revoke',
  ].map((name) => `${name} --no-restart`),
  'it only reports': ['cert renew --check', 'cert rotate-ca --status'],
  'it only changes the restored data': [
    '--skip-hash-check',
    '--mark-compacted',
    '--keep-revision',
    '--keep-users',
  ].flatMap((option) => [`snapshot restore ${option}`, `recover ${option}`]),
  'it needs a second cluster': ['snapshot restore --other-cluster', 'recover --other-cluster'],
};
