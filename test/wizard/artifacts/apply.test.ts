import { X509Certificate } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { compare } from 'bcrypt';
import { PkiError } from '#pki';
import { type ApplyStep, applyArtifacts, computePendingSteps } from '../../../wizard/artifacts/apply.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { validatePassword } from '../../../wizard/dir/passwords.ts';
import { silentReporter, withSay } from '../../../wizard/dir/session.ts';
import { parsePlan } from '../../../wizard/plan/parse.ts';
import type { Plan } from '../../../wizard/plan/plan.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { filesBelow, keysBelow, temporaryFolder } from '../../support/folders.ts';
import { samplePlan } from '../../support/plans.ts';
import { testWorkspace } from '../../support/workspace.ts';

interface Session {
  readonly dir: string;
  readonly said: string[];
  run(plan: Plan, passwords?: ReadonlyMap<string, string>): Promise<readonly ApplyStep[]>;
  outstanding(plan: Plan): Promise<string[]>;
}

const dayMs = 86_400_000;
const start = Date.parse('2030-01-01T00:00:00Z');

function session(t: ExecutionContext, days = 0): Session {
  const dir = join(temporaryFolder(t), 'quorate');
  const said: string[] = [];
  const now = (): Date => new Date(start + days * dayMs);
  const report = withSay(silentReporter, (text) => said.push(text));
  return {
    dir,
    said,
    run: (plan, passwords = new Map()) => applyArtifacts(testWorkspace(dir, plan, { now, report }), { passwords }),
    outstanding: async (plan) => lines(await computePendingSteps(plan, onDisk(dir), now())),
  };
}

const lines = (steps: readonly ApplyStep[]): string[] =>
  steps.map(({ action, artifact, because }) => `${action} ${artifact.path}: ${because}`);

const plan = samplePlan('included', 'local', 3);

test('a second run has nothing to do, whatever the engine and the way to run', async (t) => {
  for (const sample of [plan, samplePlan('etcd', 'systemd', 1), samplePlan('included', 'static-pod', 1)]) {
    const { run, outstanding, dir, said } = session(t);
    t.true((await outstanding(sample)).length > 0);
    t.true((await run(sample)).length > 0);
    const before = filesBelow(dir).map((path) => readFileSync(join(dir, path), 'utf8'));
    t.deepEqual(await outstanding(sample), []);
    t.deepEqual(await run(sample), []);
    t.deepEqual(
      filesBelow(dir).map((path) => readFileSync(join(dir, path), 'utf8')),
      before,
    );
    t.deepEqual(said, []);
  }
});

test('among many kits, the ledger vouches only for certificates that its own CA has signed', async (t) => {
  const users = Array.from({ length: 50 }, (_, at) => ({ name: `u${at}`, roles: ['app-writer'], password: false }));
  const large = { ...plan, access: { ...plan.access, users } };
  const [own, other] = [session(t), session(t)];
  await own.run(large);
  await other.run({ ...plan, access: { ...plan.access, users: users.slice(0, 2) } });
  const takeFromOther = (path: string): void => copyFileSync(join(other.dir, path), join(own.dir, path));
  ['users/u0/u0.crt', 'users/u0/u0.key', 'users/u1/u1.key'].forEach(takeFromOther);
  const forged = join(own.dir, 'users/u2/u2.crt');
  const { raw } = new X509Certificate(readFileSync(forged));
  raw.writeUInt8(raw.readUInt8(raw.length - 1) ^ 1, raw.length - 1);
  writeFileSync(forged, new X509Certificate(raw).toString());
  const expected = [
    'replace users/u0/u0.crt: not signed by demo CA',
    'replace users/u1/u1.crt: the key is not the one of the certificate',
    'replace users/u2/u2.crt: not signed by demo CA',
  ];
  t.deepEqual(await own.outstanding(large), expected);
  takeFromOther('pki/ledger.mdb');
  t.deepEqual(await own.outstanding(large), expected);
});

test('planning writes nothing', async (t) => {
  const { outstanding, dir } = session(t);
  await outstanding(plan);
  t.throws(() => statSync(dir), { code: 'ENOENT' });
});

test('keys are 0600 and their folders 0700, and looser ones are restricted by the next run', async (t) => {
  const { run, outstanding, dir } = session(t);
  await run(plan);
  for (const [path] of keysBelow(dir)) t.is(statSync(join(dir, path)).mode & 0o777, 0o600, path);
  for (const path of ['pki', 'users/app', 'members/m1/etc/quorate', 'data/m1'])
    t.is(statSync(join(dir, path)).mode & 0o777, 0o700, path);
  chmodSync(join(dir, 'users/app/app.key'), 0o644);
  chmodSync(join(dir, 'pki'), 0o755);
  t.deepEqual(await outstanding(plan), [
    'restrict pki: mode is 0755 instead of 0700',
    'restrict users/app/app.crt: mode of its key is 0644 instead of 0600',
  ]);
  await run(plan);
  t.is(statSync(join(dir, 'users/app/app.key')).mode & 0o777, 0o600);
  t.deepEqual(await outstanding(plan), []);
});

test('adding members updates the settings of the others, and replaces no key', async (t) => {
  const { run, outstanding, dir } = session(t);
  await run(samplePlan('included', 'local', 3));
  const keys = keysBelow(dir);
  const grown = samplePlan('included', 'local', 5);
  const steps = await outstanding(grown);
  t.true(steps.includes('replace members/m1/etc/quorate/member.env: content differs from the plan'));
  t.true(steps.includes('create members/m5/etc/quorate/server.crt: '));
  await run(grown);
  const after = keysBelow(dir);
  for (const [path, key] of keys) t.is(after.get(path), key, path);
});

test('a manually edited unit is shown as a diff, and regenerated', async (t) => {
  const sample = samplePlan('etcd', 'systemd', 1);
  const { run, dir } = session(t);
  await run(sample);
  const unit = join(dir, 'members/m1/etc/systemd/system/etcd.service');
  const generated = readFileSync(unit, 'utf8');
  writeFileSync(unit, generated.replace('[Service]\n', '[Service]\nUser=nobody\n'));
  const [step, ...more] = await computePendingSteps(sample, onDisk(dir), new Date(start));
  t.deepEqual(more, []);
  t.is(step?.action, 'replace');
  t.deepEqual(
    step?.diff?.filter((line) => /^[+-]/.test(line)),
    ['-User=nobody'],
  );
  await run(sample);
  t.is(readFileSync(unit, 'utf8'), generated);
});

test("files that the plan no longer needs are moved to retired/, and the user's own files stay", async (t) => {
  const { run, outstanding, dir, said } = session(t);
  await run(samplePlan('included', 'systemd', 3));
  mkdirSync(join(dir, 'users/notes'));
  writeFileSync(join(dir, 'users/notes/own.txt'), '');
  writeFileSync(join(dir, 'members/m1/etc/quorate/own.conf'), '');
  const key = readFileSync(join(dir, 'users/app/app.key'), 'utf8');
  const small = samplePlan('included', 'static-pod', 1);
  const fewer = {
    ...small,
    access: { ...small.access, users: small.access.users.filter(({ name }) => name !== 'app') },
  };
  const steps = (await outstanding(fewer)).filter((line) => line.startsWith('remove')).sort();
  t.deepEqual(steps, [
    'remove members/m1/etc/quorate-crl/ca.crl.der: only needed with another engine or run mode',
    'remove members/m1/etc/quorate/member.env: only needed with another engine or run mode',
    'remove members/m1/etc/quorate/start-checks.sh: only needed with another engine or run mode',
    ...['-certificates-changed.service', '-certificates.path', '-certificates.service', '.service'].map(
      (unit) => `remove members/m1/etc/systemd/system/quorate${unit}: only needed with another engine or run mode`,
    ),
    'remove members/m2: not in the plan',
    'remove members/m3: not in the plan',
    'remove users/app: not in the plan',
  ]);
  await run(fewer);
  t.is(readFileSync(join(dir, 'retired/users/app-20300101T000000Z/app.key'), 'utf8'), key);
  t.true(said.includes('moved users/app to retired/users/app-20300101T000000Z'));
  t.deepEqual(await outstanding(fewer), []);
  for (const own of ['users/notes/own.txt', 'members/m1/etc/quorate/own.conf']) t.true(filesBelow(dir).includes(own));
});

test("a certificate follows its member's new address under the same key", async (t) => {
  const { run, outstanding, dir } = session(t);
  await run(samplePlan('etcd', 'systemd', 1));
  const keys = keysBelow(dir);
  const sample = samplePlan('etcd', 'systemd', 1);
  const moved = { ...sample, members: sample.members.map((member) => ({ ...member, host: '10.0.0.99' })) };
  t.true(
    (await outstanding(moved)).includes(
      'replace members/m1/etc/quorate/peer.crt: 10.0.0.99 is missing, 10.0.0.11 is not wanted',
    ),
  );
  await run(moved);
  t.deepEqual(keysBelow(dir), keys);
  t.deepEqual(await outstanding(moved), []);
});

test('certificates are renewed in their last 30 days, under the same keys', async (t) => {
  const { run, dir } = session(t);
  await run(plan);
  const keys = keysBelow(dir);
  const due = async (days: number): Promise<number> =>
    (await computePendingSteps(plan, onDisk(dir), new Date(start + days * dayMs))).length;
  t.is(await due(334), 0);
  t.is(await due(336), 10);
  await applyArtifacts(testWorkspace(dir, plan, { now: () => new Date(start + 340 * dayMs) }));
  t.is(await due(340), 0);
  t.deepEqual(keysBelow(dir), keys);
});

test('a lost certificate is reissued for the existing key, and a lost key is replaced with its certificate', async (t) => {
  const { run, outstanding, dir } = session(t);
  await run(plan);
  const keys = keysBelow(dir);
  rmSync(join(dir, 'users/app/app.crt'));
  rmSync(join(dir, 'users/odd/odd.key'));
  t.deepEqual(await outstanding(plan), [
    'create users/app/app.crt: for the existing key',
    'replace users/odd/odd.crt: there is no key',
  ]);
  await run(plan);
  const after = keysBelow(dir);
  t.is(after.get('users/app/app.key'), keys.get('users/app/app.key'));
  t.not(after.get('users/odd/odd.key'), keys.get('users/odd/odd.key'));
  t.deepEqual(await outstanding(plan), []);
});

test("a generated password is stored only in the kit, and its hash in every member's access file", async (t) => {
  const { run, dir } = session(t);
  await run(plan);
  const password = readFileSync(join(dir, 'users/backup/backup.password'), 'utf8').trimEnd();
  t.regex(password, /^[\w-]{24}$/);
  for (const path of filesBelow(dir)) {
    if (path !== 'users/backup/backup.password')
      t.false(readFileSync(join(dir, path), 'utf8').includes(password), path);
  }
  const files = ['m1', 'm2', 'm3'].map((member) =>
    readFileSync(join(dir, `members/${member}/etc/quorate/initial-access.json`), 'utf8'),
  );
  t.is(new Set(files).size, 1);
  const { users, enable } = JSON.parse(files[0] ?? '');
  t.true(enable);
  t.deepEqual(
    users.map(({ name, passwordHash }: { name: string; passwordHash: string }) => [name, passwordHash !== '']),
    [
      ['root', false],
      ['app', false],
      ['odd', false],
      ['backup', true],
    ],
  );
  t.true(await compare(password, users[3].passwordHash));
});

test('the access file has the roles with an end date, and their dates', async (t) => {
  const { run, dir } = session(t);
  const users = [
    { name: 'permanent', roles: ['app-writer', 'odd'] },
    { name: 'mixed', roles: ['app-writer', 'odd'], until: { odd: '2099-01-31' } },
    { name: 'temporary', roles: ['root'], until: { root: '2099-01-31' } },
    { name: 'expired', roles: ['odd'], until: { odd: '2029-01-31' } },
  ];
  await run(parsePlan({ ...plan, access: { ...plan.access, users } }, 'a case').plan);
  const written = JSON.parse(readFileSync(join(dir, 'members/m1/etc/quorate/initial-access.json'), 'utf8'));
  t.deepEqual(
    written.users.map(({ name, roles }: { name: string; roles: string[] }) => [name, ...roles].join(' ')),
    ['root root', 'permanent app-writer odd', 'mixed app-writer odd', 'temporary root', 'expired odd'],
  );
  t.deepEqual(written.roles.slice(-3), [
    { name: 'quorate-until/2099-02-01T00:00:00.000Z/mixed/odd', permissions: [] },
    { name: 'quorate-until/2099-02-01T00:00:00.000Z/temporary/root', permissions: [] },
    { name: 'quorate-until/2029-02-01T00:00:00.000Z/expired/odd', permissions: [] },
  ]);
});

test('a supplied password is used, and hashed again after it is edited in the kit', async (t) => {
  const { run, outstanding, dir } = session(t);
  await run(plan, new Map([['backup', 'correct horse']]));
  t.is(readFileSync(join(dir, 'users/backup/backup.password'), 'utf8'), 'correct horse\n');
  writeFileSync(join(dir, 'users/backup/backup.password'), 'battery staple\n');
  t.deepEqual(
    await outstanding(plan),
    ['m1', 'm2', 'm3'].map(
      (member) => `replace members/${member}/etc/quorate/initial-access.json: the password of backup has changed`,
    ),
  );
  await run(plan);
  t.deepEqual(await outstanding(plan), []);
});

for (const [password, what] of [
  ['', /empty/],
  ['x'.repeat(73), /has 73 bytes, at most 72/],
  ['é'.repeat(37), /has 74 bytes/],
  ['a\nb', /control/],
] as const) {
  test(`the password ${JSON.stringify(password).slice(0, 20)} is refused`, (t) =>
    t.regex(validatePassword(password)?.what ?? '', what));
}

test('a change of access rewrites the access files only', async (t) => {
  const { run, outstanding } = session(t);
  await run(plan);
  const other: Plan = {
    ...plan,
    access: {
      ...plan.access,
      roles: plan.access.roles.map((role) =>
        role.name === 'odd' ? { ...role, permissions: [{ access: 'read', key: 'x' }] } : role,
      ),
    },
  };
  t.deepEqual(await outstanding(other), [
    'replace users/odd/README.md: content differs from the plan',
    ...['m1', 'm2', 'm3'].map(
      (member) =>
        `replace members/${member}/etc/quorate/initial-access.json: users, roles or permissions differ from the plan`,
    ),
  ]);
});

test('an authority without its key stops the run before anything is written', async (t) => {
  const { run, dir } = session(t);
  await run(plan);
  rmSync(join(dir, 'pki/ca.key'));
  rmSync(join(dir, 'users/app'), { recursive: true });
  const error = await t.throwsAsync(run(plan), { instanceOf: PkiError, message: /no ca\.key/ });
  t.regex(error?.hint ?? '', /backup/);
  t.throws(() => statSync(join(dir, 'users/app')), { code: 'ENOENT' });
});

test('apply refuses to create a new CA while certificates of a lost one exist', async (t) => {
  const { run, dir } = session(t);
  await run(plan);
  rmSync(join(dir, 'pki'), { recursive: true });
  const error = await t.throwsAsync(run(plan), { instanceOf: WizardError, message: /has issued 10 certificates/ });
  t.regex(error?.hint ?? '', /restore pki from a backup/);
  t.throws(() => statSync(join(dir, 'pki')), { code: 'ENOENT' });
});

test('a cancelled run reports its progress and how to resume, and the next run finishes', async (t) => {
  const { run, outstanding, dir } = session(t);
  const controller = new AbortController();
  const workspace = testWorkspace(dir, plan, { now: () => new Date(start), signal: controller.signal });
  const interrupted = applyArtifacts(workspace, {
    progress: (done) => {
      if (done === 7) controller.abort();
    },
  });
  const error = await t.throwsAsync(interrupted, {
    instanceOf: WizardError,
    // Those that were under way are finished.
    message: /^stopped after ([7-9]|1\d|2[0-3]) of \d+ steps$/,
  });
  t.is(error?.code, 'cancelled');
  t.is(error?.hint, 'run the same command again to continue');
  await run(plan);
  t.deepEqual(await outstanding(plan), []);
});

test("the error for a DIR that can't be created has the path and the reason", async (t) => {
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, 'file'), '');
  const error = await t.throwsAsync(computePendingSteps(plan, onDisk(join(folder, 'file/quorate')), new Date()), {
    instanceOf: PkiError,
  });
  t.regex(error?.message ?? '', /file\/quorate.*not a folder/);
});

test('a key that is a dangling link is not written through', async (t) => {
  const { run, dir } = session(t);
  mkdirSync(join(dir, 'users/app'), { recursive: true });
  symlinkSync(join(dir, 'elsewhere'), join(dir, 'users/app/app.key'));
  await t.throwsAsync(run(plan), { instanceOf: PkiError, message: /app\.key/ });
  t.throws(() => statSync(join(dir, 'elsewhere')), { code: 'ENOENT' });
});

test('a DIR with a hostile name is filled and recognized like any other', async (t) => {
  const dir = join(temporaryFolder(t), `it's "a" $(b) \`c\`\nd`);
  const small = parsePlan(
    { version: 1, cluster: { name: 'demo' }, members: [{ name: 'm1', host: '127.0.0.1' }] },
    'a plan',
  ).plan;
  const workspace = testWorkspace(dir, small);
  await applyArtifacts(workspace);
  t.deepEqual(await applyArtifacts(workspace), []);
});
