import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import type { Change } from '../../../../../wizard/operations/edits/change.ts';
import { exitCodes } from '../../../../../wizard/util/errors/errors.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { main, runHere } from '../../../../support/quorate.ts';

const [oldKey, newKey] = [
  'age1sakaqsms4s0syu4l9xy8sp7k9dsr73h9d7q0gun689jhy4zk6d6ssmynvk',
  'age1vmkrhdrz28q2fgspfxchm392q48q4as76etr22zzh4els47hvafslh6x0y',
];

const base = `version: 1
revision: 4
cluster: { name: demo, engine: etcd, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }, { name: m2, host: 10.0.0.2 }, { name: m3, host: 10.0.0.3 }]
admins: [{ name: kim, key: ${oldKey} }]
access:
  roles:
    - { name: shop, permissions: [{ access: read, prefix: /shop/ }] }
    - { name: ops, permissions: [{ access: write, prefix: /ops/ }] }
  users:
    - { name: ann, roles: [shop], until: { shop: 2090-01-31 }, recipient: ${oldKey} }
    - { name: bob, roles: [ops] }
    - { name: ci, roles: [ops], key: portal }
portal:
  host: 10.0.0.1
  requests: { roles: [shop] }
  signIn: { issuer: 'https://login.example', clientId: q, roles: { staff: [shop] }, blocked: [eve] }
  jobs: [{ user: ci, issuer: 'https://ci.example', audience: q, claims: { ref: main } }, { user: ci, issuer: 'https://ci.example', audience: q, claims: { ref: dev } }]
upkeep: { backups: { command: 'cat >/mnt/a', encrypt: true } }
`;

function checkout(t: ExecutionContext, plan: string): { readonly dir: string; readonly file: string } {
  const folder = temporaryFolder(t);
  const [dir, file] = [join(folder, 'quorate'), join(folder, 'base.yaml')];
  mkdirSync(dir);
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  writeFileSync(file, base);
  return { dir, file };
}

const lineOf = ({ action, subject, effect, warning }: Change): string =>
  `${action} ${subject}: ${effect}${warning === undefined ? '' : ` ! ${warning}`}`;

const rows: readonly (readonly [from: string | RegExp, to: string, code: number, listed: RegExp])[] = [
  ['revision: 4', 'revision: 4 # a comment', 0, /^$/],
  ['revision: 4', 'revision: 5', 2, /^change revision: 5 \(was 4\); undoes the commands up to that revision.*$/],
  [
    'name: bob',
    `name: bob, recipient: ${newKey}`,
    2,
    /^add kit of bob: the key age1vm\w+ gains all access of this user$/,
  ],
  [
    `recipient: ${oldKey}`,
    `recipient: ${newKey}`,
    2,
    /^add kit of ann: the key age1vm\w+ gains .* ! .*user reset ann.*$/,
  ],
  ['host: 10.0.0.3', 'host: 10.0.0.9', 2, /^change members\[m3\].host: 10.0.0.9 \(was 10.0.0.3\); .*same machine$/m],
  [/(\{ name: m2.*?\}), (.*?\})/, '$2, $1', 2, /^change members: \[ ?m1, m3, m2 ?\] \(was \[ ?m1, m2, m3 ?\]\)/m],
  ['encrypt: true', 'encrypt: false', 2, /^change upkeep.backups.encrypt: false \(was true\); .*read all data$/],
  [
    'cat >/mnt/a',
    'curl -T - https://kim:hunter2@b.example',
    2,
    /^change upkeep.backups.command: .*curl -T - https:..\(not shown\)@b.example.*was .*mnt.a.*as root on every host$/,
  ],
  [
    /jobs: \[(.*?\} \}), (.*)\]/,
    "jobs: [$2, $1, { user: ci, issuer: 'https://ci.example', audience: q, claims: { ref: new } }]",
    2,
    /^add portal.jobs: .*\nchange portal.jobs: the first match decides.*: ci for \{ ref: dev \}, then ci for \{ ref: main .*$/,
  ],
  ['revision: 4', 'revision: 3', 1, /^change revision: the plan is outdated.*$/],
  ['name: demo', 'name: prod', 1, /^change cluster.name: can't be changed.*$/],
  [
    'run: systemd',
    'run: systemd, systemd: { Service: { User: db } }',
    1,
    /^change cluster.systemd.Service.User: can't/,
  ],
  ['engine: etcd', 'engine: included', 1, /^change cluster.engine: can't be changed.* started with engine: etcd$/],
  ['name: m3', 'name: m9', 1, /^change members\[m3\]: can't be renamed to m9$/],
  ['10.0.0.3 }', '10.0.0.3 }, { name: m4, host: 10.0.0.4 }', 2, /^add member m4: joins .*10.0.0.4.*$/],
  [
    '/shop/',
    '/',
    2,
    /^change role shop: .*prefix \/ .*; more access for ann, the group staff, users who request it.*$/,
  ],
  ['/ops/', '/ops/a/', 2, /^change role ops: .*; less access for bob, ci$/],
  [
    'bob, roles: [ops]',
    'bob, roles: [root]',
    2,
    /^change user bob: gains role root, loses role ops; role root allows everything$/,
  ],
  ['2090', '2091', 2, /^change user ann: keeps role shop until 2091-01-31, instead of until 2090-01-31$/],
  [', until: { shop: 2090-01-31 }', '', 2, /^change user ann: keeps role shop without an end date.*$/],
  [
    'name: bob',
    'name: bob, password: true, longLived: true',
    2,
    /^change user bob: gains password.*as long as the CA$/,
  ],
  ['name: bob', 'name: bob, key: portal', 2, /^change user bob: uses certificates from the portal instead of.*$/],
  [/.*name: bob.*\n/, '', 2, /^remove user bob: is deleted, loses role ops ! .*can't be undone$/],
  [oldKey, newKey, 2, /^add admin kim: .*gains everything.*\nremove admin kim: .* ! .*--new-keys.*$/],
  [
    'staff: [shop]',
    'staff: [ops]',
    2,
    /^change portal.signIn.roles.staff: the group gains role ops, .*loses role shop$/,
  ],
  ['[eve]', '[]', 2, /^change portal.signIn.blocked: eve can sign in again$/],
  ['clientId: q', 'clientId: q, allowUnverifiedEmail: true', 2, /^change portal.signIn.allowUnverifiedEmail: .*$/],
  [/.*signIn.*\n/, '', 2, /^remove portal.signIn: .*no longer sign in\n.*staff: the group loses role shop\n/],
  [
    'ref: main',
    'ref: m*',
    2,
    /^add portal.jobs: .*ref: m\* } get certificates of ci.*\nremove portal.jobs: .*ref: main.*$/,
  ],
  ['{ roles: [shop] }', '{ roles: [shop, ops] }', 2, /^change portal.requests.roles: anyone .* role ops$/],
  ['name: m2', 'name: m2, settings: { log-level: debug }', 2, /^change log-level debug: restarts m2 \(was unset\)$/],
  [
    'run: systemd',
    'run: systemd, etcdVersion: 3.6.14',
    2,
    /^change etcd 3.6.14: restarts m1, m2, m3, one at a time.*$/,
  ],
  [
    'run: systemd',
    'run: systemd, systemd: { Service: { Environment: DB_PASSWORD=hunter2 } }',
    2,
    /^change Environment=DB_PASSWORD=\(not shown\): restarts m1, m2, m3, one at a time \(was unset\)$/,
  ],
];

for (const [from, to, code, listed] of rows)
  test(`plan --base after replacing ${from} with "${to}" exits with ${code}`, async (t) => {
    const { dir, file } = checkout(t, base.replace(from, to));
    const ended = await runHere(['plan', '--base', file, '--json', '--dir', dir]);
    t.is(ended.code, code, ended.stderr);
    t.regex(JSON.parse(ended.stdout).changes.map(lineOf).join('\n'), listed);
    t.deepEqual(readdirSync(dir), ['quorate.yaml']);
  });

test('plan --base reads a pipe, and refuses one that is empty or endless', async (t) => {
  const { dir, file } = checkout(t, base.replace('[eve]', '[]'));
  const run = async (line: string): Promise<string> => {
    const script = `plan() { "$NODE" "$MAIN" plan --dir "$DIR" --base "$1" 2>&1; }; ${line}; echo "exit $?"`;
    const env = { ...process.env, NODE: process.execPath, MAIN: main, DIR: dir, FILE: file };
    return (await promisify(execFile)('bash', ['-c', script], { env })).stdout;
  };
  t.regex(await run('cat "$FILE" | plan /dev/stdin'), /~ portal.signIn.blocked +eve can sign in again\n.*exit 2/s);
  t.regex(await run('plan <(true)'), /is empty.*exit 1/s);
  t.regex(await run('plan <(yes)'), /is too large.*exit 1/s);
});

test('plan --base refuses an invalid or missing plan, and options that need more than two plans', async (t) => {
  const { dir, file } = checkout(t, base.replace('bob, roles: [ops]', 'bob, roles: [none]'));
  for (const [args, says] of [
    [[file], /quorate\.yaml:\d+/],
    [[`${file}.missing`], /base\.yaml\.missing/],
    [[file, '--live'], /omit --live/],
    [[file, '--identity', file], /omit --identity/],
    [[file, '--offline'], /omit --offline/],
    [[file, '--etcd', '3.6.14'], /omit --etcd/],
  ] as const) {
    const { code, stderr } = await runHere(['plan', '--dir', dir, '--base', ...args]);
    t.is(code, args.length === 1 ? exitCodes.failed : exitCodes.usage);
    t.regex(stderr, says);
  }
});
