import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { readAccess } from '../../../wizard/access/live.ts';
import { kitFiles, memberFiles } from '../../../wizard/dir/layout.ts';
import { openCluster } from '../../../wizard/library/open.ts';
import { fromPlanPermission, toStoredPermission } from '../../../wizard/members/client/permissions.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import { changesBetween, fingerprintsIn } from '../../support/refusals.ts';
import { createPlan, membersAt, prepareDir, readPlan, run, signal, startStore, writePlan } from './fixtures.ts';

const team = [
  { access: 'write', prefix: '/team/' },
  { access: 'read', prefix: '/pay/' },
];
const access = {
  roles: [{ name: 'team', permissions: team }],
  users: ['bob', 'eve'].map((name) => ({ name, roles: ['team'] })),
};
const pki = { keyType: 'ecdsa-p256' };
const copyDir = prepareDir(createPlan({ members: membersAt([1]), pki, access }));

async function startTeam(t: ExecutionContext) {
  const dir = copyDir(t);
  const { root, port } = await startStore(t, dir);
  writePlan(dir, createPlan({ members: membersAt([port]), pki, access }));
  await recordPlan(dir);
  await root.auth.userAdd('root', undefined);
  await root.auth.roleAdd('root');
  await root.auth.userGrantRole('root', 'root');
  await root.auth.enable();
  await run(t, dir, 'user add bob eve --role team');
  const editPlan = (from: string, to: string): void =>
    writeFileSync(join(dir, 'quorate.yaml'), readFileSync(join(dir, 'quorate.yaml'), 'utf8').replace(from, to));
  const said = async (line: string, ...more: string[]): Promise<string> => (await run(t, dir, line, ...more)).stderr;
  return { dir, root, editPlan, said };
}

const until = '--until 2097-01-31';

/** Commands, what the last one says, and what it must not say. */
const cases: readonly (readonly [readonly string[], RegExp, RegExp?])[] = [
  [
    ['user revoke bob --write /team/', 'user revoke bob team'],
    /^nothing changed.*bob did not have the role team.*bob still has read prefix \/pay\/, through the role bob-reader/s,
    /revoked|verified/,
  ],
  [
    ['user grant bob --read /', 'user revoke bob team'],
    /^revoked the role team from bob.*\n {2}bob loses .*\n {2}bob keeps read .*, through the role bob-reader/,
    /warning/,
  ],
  [
    ['user grant bob --readwrite /', 'user revoke bob team'],
    /^revoked the role team from bob.*warning: bob still has .*, through the role/s,
    /loses/,
  ],
  [['user revoke bob team', 'user grant bob team --until never'], /^granted the role team to bob.*\n {2}bob gains /],
  [['user grant bob --read /x/ --until 2h'], /^bob gains read prefix \/x\/ until [\d-]+ \d\d:\d\d/],
  [
    ['user grant bob team --until 2097-01-31T10:00Z', 'user grant bob team --until 2097-01-31T18:00Z'],
    /until 2097-01-31 18:00 UTC, instead of until 2097-01-31 10:00 UTC/,
  ],
  [['user grant bob team'], /nothing changed/, /granted|verified/],
  [['role revoke team --read /other/'], /nothing changed/, /verified/],
  [['role revoke team --read /pay/'], /each of bob, eve loses read prefix \/pay\//],
  [['user grant bob --read /'], /bob can now read prefix \/ \(/, /except/],
  [['user grant bob --read /', 'user grant bob --read '], /bob can now read every key \(/, /except/],
  [
    [`user grant bob --write /team/ ${until}`],
    /end date has no effect .* write prefix \/team\/, through the role team/,
    /gains/,
  ],
  [
    ['user add svc --readwrite /svc/', `user grant svc --readwrite /svc/ /migrate/ ${until}`],
    /^svc gains readwrite prefix \/migrate\/ until.*warning: svc's readwrite prefix \/svc\/ had no end date, and now ends on 2097-01-31/s,
  ],
  [[`user add bob --role team ${until}`], /bob's read prefix \/pay\/ had no end date/],
  [
    [`user grant bob team ${until}`, 'invite bob --role team --until never'],
    /bob keeps .* instead of until 2097-01-31/,
  ],
  [['user grant bob --read /x/ team'], /"team" is used as a prefix/],
  [['user grant bob --read /a/,/b/'], /is one prefix, with a comma/],
  [['user grant bob --read '], /the empty prefix covers every key/],
];

for (const [lines, expected, unexpected = /error/] of cases)
  test.serial(`the effect of: ${lines.join('; ')}`, async (t) => {
    const { said } = await startTeam(t);
    let output = '';
    for (const line of lines) output = await said(line);
    t.regex(output, expected);
    t.notRegex(output, unexpected);
  });

test.serial('the JSON of a gain has only the keys that are new', async (t) => {
  const { dir } = await startTeam(t);
  const { difference } = JSON.parse((await run(t, dir, 'user grant bob --read / --json')).stdout);
  t.deepEqual(difference, [{ user: 'bob', change: 'gains', access: 'read prefix / except prefix /pay/' }]);
});

test.serial('a pending edit of a role is neither applied nor an obstacle', async (t) => {
  const { root, editPlan, said } = await startTeam(t);
  editPlan('prefix: /pay/', 'prefix: /');
  t.regex(await said('user add ann --role team'), /read prefix \/pay\//);
  t.regex(await said('user revoke bob --read /pay/'), /bob loses read prefix \/pay\//);
  t.deepEqual(
    (await root.auth.roleGet('team')).map(({ key }) => `${Buffer.from(key)}`),
    ['/pay/', '/team/'],
  );
});

test.serial('users whom only the plan has get no certificate from commands for others', async (t) => {
  const { dir, editPlan, said } = await startTeam(t);
  editPlan('  users:\n', '$&    - { name: yan, roles: [team] }\n    - { name: zed, roles: [team], password: true }\n');
  for (const line of ['user add ann --role team', 'role grant team --read /more/', 'user remove bob --yes'])
    t.notRegex(await said(line), /error:/);
  const hasCertificate = (name: string): boolean => existsSync(join(dir, kitFiles(name).certificate));
  t.deepEqual(['ann', 'yan', 'zed'].filter(hasCertificate), ['ann']);
  await said('apply');
  t.true(['yan', 'zed'].every(hasCertificate));
});

test.serial('a role in the place of the user is recognized', async (t) => {
  const { dir } = await startTeam(t);
  for (const verb of ['grant', 'revoke'])
    t.regex((await runHere(['user', verb, 'team', 'bob', '--dir', dir])).stderr, /that is a role: name the user first/);
});

for (const [from, to] of [
  ['run: local', 'run: systemd'],
  ['engine: included', 'engine: etcd'],
  ['name: demo', 'name: other'],
  ['name: m1', 'name: node1'],
  ['run: local', 'run: local\n  settings: { snapshot-cuont: 5 }'],
] as const)
  test.serial(`commands for users leave the members alone after the edit ${JSON.stringify(to)}`, async (t) => {
    const { dir, editPlan, said } = await startTeam(t);
    const before = new Map(fingerprintsIn(join(dir, 'members')));
    editPlan(from, to);
    for (const line of ['user add ann --role team', 'user revoke bob team'])
      t.regex(await said(line), /verified at m1/);
    const changed = changesBetween(before, new Map(fingerprintsIn(join(dir, 'members'))));
    t.deepEqual(
      changed.map((path) => basename(path)),
      [memberFiles.access],
    );
  });

test.serial('whatever the store has can be taken away', async (t) => {
  const { root, said } = await startTeam(t);
  await root.auth.roleAdd('direct');
  for (const prefix of ['/d/', '/e/', '/f/'])
    await root.auth.roleGrantPermission('direct', toStoredPermission(fromPlanPermission({ access: 'read', prefix })));
  await root.auth.userAdd('../Jo Doe', undefined);
  for (const user of ['bob', '../Jo Doe']) await root.auth.userGrantRole(user, 'direct');
  t.regex(await said('role revoke direct --read /f/'), /loses read prefix \/f\//);
  t.regex(await said('user revoke bob --read /d/'), /bob loses read prefix \/d\//);
  t.regex(await said('user revoke', '../Jo Doe', 'direct'), /loses .*read prefix \/e\//);
  await said('user remove --yes', '../Jo Doe');
  t.deepEqual(await root.auth.userList(), ['bob', 'eve', 'root']);
  t.deepEqual(await root.auth.userGet('bob'), ['bob-reader', 'team']);
});

test.serial('a list of invitees undoes no later decision', async (t) => {
  const { dir, said } = await startTeam(t);
  const file = join(temporaryFolder(t), 'people.csv');
  writeFileSync(
    file,
    `name,role,until\n${['kim', 'lee', 'max', 'ned'].map((name) => `${name},team,2098/01/31\n`).join('')}`,
  );
  await said('invite --from', file);
  for (const line of [
    `user grant kim team ${until}`,
    'user revoke lee --write /team/',
    'user remove max --yes',
    'invite ned --withdraw',
  ])
    await said(line);
  const decided = readPlan(dir).access.users;
  appendFileSync(file, 'new,team,never\n');
  const { invitations, skipped } = JSON.parse((await run(t, dir, 'invite --json --from', file)).stdout);
  t.like(invitations, [{ name: 'new' }]);
  t.like(skipped, [{ name: 'kim' }, { name: 'lee' }, { name: 'max', reason: 'was removed' }, { name: 'ned' }]);
  t.deepEqual(readPlan(dir).access.users.slice(0, -1), decided);
});

test.serial('the library returns the difference, and gives a grant the date of a temporary user', async (t) => {
  const { dir } = await startTeam(t);
  const cluster = await openCluster({ dir });
  await cluster.addUser('ann', { readwrite: ['/shop/'], until: '2097-01-31' });
  const grant = () => cluster.grant('ann', { read: ['/pay/'] });
  t.deepEqual(await grant(), {
    difference: [{ user: 'ann', change: 'gains', access: 'read prefix /pay/', until: '2097-01-31' }],
  });
  t.deepEqual(await grant(), { difference: [] });
});

for (const line of [
  'user revoke bob --read /own/',
  'user revoke bob --read /pay/',
  `user grant bob --read /own/ ${until}`,
  'user add ann --read /a/ /b/',
])
  test.serial(`${line} completes a run that has only written the plan`, async (t) => {
    const [whole, interrupted] = [await startTeam(t), await startTeam(t)];
    for (const { said } of [whole, interrupted]) await said('user grant bob --read /own/');
    await whole.said(line);
    writePlan(interrupted.dir, { ...readPlan(interrupted.dir), access: readPlan(whole.dir).access });
    await recordPlan(interrupted.dir);
    await interrupted.said(line);
    t.deepEqual(readPlan(interrupted.dir).access, readPlan(whole.dir).access);
    t.deepEqual(await readAccess(interrupted.root, signal), await readAccess(whole.root, signal));
  });
