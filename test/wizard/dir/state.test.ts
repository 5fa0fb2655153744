import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import * as z from 'zod';
import { readDeclaredAccess } from '../../../wizard/access/ever-declared.ts';
import { hasHadAuth, recordAuth, recordSighting } from '../../../wizard/dir/auth-state.ts';
import { loadDirState, onDisk } from '../../../wizard/dir/dir-state.ts';
import { StateSection, updateState } from '../../../wizard/dir/state.ts';
import { migrateDir } from '../../../wizard/operations/migrations/dir-state.ts';
import { defaultPlan } from '../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../support/folders.ts';

const users = new StateSection('users', z.array(z.string()));

test('the files of earlier releases are read as they are, and moved into state.json by the first change', async (t) => {
  const dir = temporaryFolder(t);
  mkdirSync(join(dir, 'run'));
  writeFileSync(join(dir, 'run/users.json'), '["ann"]');
  writeFileSync(join(dir, 'run/m1.member'), '{"peer":"a"}');
  t.deepEqual(await users.read(onDisk(dir)), ['ann']);
  t.false(existsSync(join(dir, 'state.json')));
  await migrateDir(onDisk(dir));
  t.deepEqual(JSON.parse(readFileSync(join(dir, 'state.json'), 'utf8')), {
    version: 1,
    users: ['ann'],
    localMembers: { m1: { peer: 'a' } },
  });
  t.false(existsSync(join(dir, 'run/users.json')));
});

test('a migration that was interrupted after it wrote state.json is completed, and keeps later changes', async (t) => {
  const dir = temporaryFolder(t);
  mkdirSync(join(dir, 'run'));
  writeFileSync(join(dir, 'run/users.json'), '["ann"]');
  await users.write(onDisk(dir), undefined);
  t.is(await users.read(onDisk(dir)), undefined);
  await migrateDir(onDisk(dir));
  t.is(await users.read(onDisk(dir)), undefined);
  t.false(existsSync(join(dir, 'run/users.json')));
});

test('the users of retired kits are added to the declared users of a DIR without state.json', async (t) => {
  const dir = temporaryFolder(t);
  for (const name of ['ann', 'gone'])
    mkdirSync(join(dir, `retired/users/${name}-20250101T000000Z`), { recursive: true });
  writeFileSync(join(dir, 'access-history.json'), '{"roles":[],"users":[{"name":"ann","roles":["writer"]}]}');
  const expected = new Map([
    ['ann', ['writer']],
    ['gone', []],
  ]);
  t.deepEqual((await readDeclaredAccess(onDisk(dir))).users, expected);
  await migrateDir(onDisk(dir));
  t.deepEqual((await readDeclaredAccess(onDisk(dir))).users, expected);
});

test('concurrent updates are all kept, and so are sections of a later release', async (t) => {
  const dir = temporaryFolder(t);
  writeFileSync(join(dir, 'state.json'), '{"version":1,"later":true}');
  await Promise.all(['ann', 'bob', 'cy'].map((name) => users.update(onDisk(dir), (names = []) => [...names, name])));
  t.deepEqual((await users.read(onDisk(dir)))?.toSorted(), ['ann', 'bob', 'cy']);
  t.like(JSON.parse(readFileSync(join(dir, 'state.json'), 'utf8')), { later: true });
});

test('a loaded state gets its own commits, and writes each of them at once', async (t) => {
  const dir = temporaryFolder(t);
  await users.write(onDisk(dir), ['ann']);
  const loaded = loadDirState(onDisk(dir));
  await users.write(loaded, ['bob']);
  t.deepEqual(await users.read(onDisk(dir)), ['bob']);
  rmSync(join(dir, 'state.json'));
  t.deepEqual(await users.read(loaded), ['bob']);
});

test('an update of a loaded state keeps what another process has written since', async (t) => {
  const dir = temporaryFolder(t);
  const upkeep = new StateSection('upkeep', z.string());
  const loaded = loadDirState(onDisk(dir));
  await users.write(loaded, ['ann']);
  await users.write(onDisk(dir), ['bob']);
  await users.update(loaded, (names = []) => [...new Set([...names, 'ann'])]);
  t.deepEqual(await users.read(onDisk(dir)), ['bob', 'ann']);
  await upkeep.write(onDisk(dir), 'done');
  await updateState(loaded, (sections) => ({ ...sections, users: [] }));
  t.is(await upkeep.read(onDisk(dir)), 'done');
});

test('a command that has seen auth disabled does not overwrite that status has since seen it enabled', async (t) => {
  const dir = temporaryFolder(t);
  const plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'etcd', run: 'systemd', filesOnly: true } } as const;
  await recordAuth(plan, onDisk(dir), false);
  const loaded = loadDirState(onDisk(dir));
  await recordSighting(plan, onDisk(dir));
  await recordAuth(plan, loaded, false);
  t.true(await hasHadAuth(plan, onDisk(dir)));
});

for (const [content, message] of [
  ['{"version":1,', /state\.json is damaged$/],
  ['', /state\.json is damaged$/],
  ['{"version":1,"users":7}', /is damaged in "users"$/],
  ['{"version":2}', /has format 2, and this release reads 1$/],
] as const)
  test(`the state ${JSON.stringify(content)} is an error, and is not overwritten`, async (t) => {
    const dir = temporaryFolder(t);
    writeFileSync(join(dir, 'state.json'), content);
    await t.throwsAsync(users.write(onDisk(dir), []), { message });
    t.is(readFileSync(join(dir, 'state.json'), 'utf8'), content);
  });
