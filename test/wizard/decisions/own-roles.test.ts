import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parseEndDateRole } from '#cluster';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { openCluster } from '../../../wizard/library/open.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import { createPlan, membersAt, prepareDir, readPlan, run, startStore, writePlan } from './fixtures.ts';

const access = {
  roles: [{ name: 'team', permissions: ['/a/', '/b/'].map((prefix) => ({ access: 'readwrite', prefix })) }],
  users: [
    { name: 'ann', roles: ['team'], until: { team: '2098-01-31' } },
    { name: 'bob', roles: ['team'] },
  ],
};
const team = 'team: readwrite /a/, readwrite /b/';
const copyDir = prepareDir(createPlan({ members: membersAt([1]), access }));

async function startWithTeam(t: ExecutionContext, sections: object = {}) {
  const dir = copyDir(t);
  const { root, port } = await startStore(t, dir);
  writePlan(dir, createPlan({ members: membersAt([port]), access, ...sections }));
  await recordPlan(dir);
  await root.auth.userAdd('root', undefined);
  await root.auth.roleAdd('root');
  await root.auth.userGrantRole('root', 'root');
  await root.auth.enable();
  await run(t, dir, 'user add ann bob --role team');
  const describe = async (role: string): Promise<string> => {
    const permissions = (await root.auth.roleGet(role)).map((each) => `${each.access} ${Buffer.from(each.key)}`);
    return `${role}: ${permissions.join(', ')}`;
  };
  return {
    dir,
    root,
    runOk: (line: string) => run(t, dir, line),
    stored: async (user: string) => Promise.all((await root.auth.userGet(user)).map(describe)),
    endDates: (user: string) => readPlan(dir).access.users.find(({ name }) => name === user)?.until,
    async hasOnlyRoles(...names: readonly string[]): Promise<void> {
      t.deepEqual(
        readPlan(dir)
          .access.roles.map(({ name }) => name)
          .sort(),
        names,
      );
      const stored = (await root.auth.roleList()).map((name) => parseEndDateRole(name)?.role ?? name);
      t.deepEqual([...new Set(stored)].sort(), [...names, 'root'].sort());
    },
    async refused(line: string, message: RegExp): Promise<void> {
      const before = readFileSync(join(dir, 'quorate.yaml'), 'utf8');
      const { code, stderr } = await runHere([...line.split(' '), '--dir', dir]);
      t.not(code, 0, line);
      t.regex(stderr, message);
      t.is(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), before);
    },
  };
}

test.serial("a user's prefixes share a role only if they end together", async (t) => {
  const { runOk, stored, endDates, hasOnlyRoles } = await startWithTeam(t);
  await runOk('user grant bob --read /c/');
  await runOk('user grant bob --read /d/ --until 2097-01-31');
  t.deepEqual(await stored('bob'), ['bob-reader: read /c/', 'bob-reader2: read /d/', team]);
  t.deepEqual(endDates('bob'), { 'bob-reader2': '2097-01-31' });
  await runOk('user grant bob --read /d/ --until never');
  t.deepEqual(await stored('bob'), ['bob-reader: read /c/, read /d/', team]);
  await runOk('user revoke bob --read /c/ /d/');
  t.regex((await runOk('user revoke bob --read /c/')).stderr, /warning: bob did not have read prefix \/c\//);
  await hasOnlyRoles('team');
});

test.serial('revoking a prefix of a shared role keeps its other users, permissions and end date', async (t) => {
  const { dir, runOk, stored, endDates, refused, hasOnlyRoles } = await startWithTeam(t);
  await refused('user revoke ann --read /b/ /a/part/', /would still have readwrite prefix \/a\//);
  await refused('user revoke ann --read /', /would still have/);
  await refused('user grant anm --read /c/', /did you mean ann/);
  await refused('user grant ann', /name a role or a prefix/);
  await runOk('user revoke ann --write /a/');
  t.deepEqual(await stored('ann'), ['ann-writer: read /a/, readwrite /b/']);
  t.deepEqual(endDates('ann'), { 'ann-writer': '2098-01-31' });
  t.deepEqual(await stored('bob'), [team]);
  await runOk('user grant ann root');
  await refused('user revoke ann --read /a/', /through the role root/);
  // This store reads no revocation list, so the exit code is not checked.
  await runHere(['user', 'remove', 'ann', '--yes', '--dir', dir]);
  await hasOnlyRoles('team');
});

test.serial('an own role that another user was given in the store is neither edited nor removed', async (t) => {
  const { dir, root, stored } = await startWithTeam(t);
  const cluster = await openCluster({ dir });
  await cluster.addUser('cy', { read: ['/c/'] });
  await root.auth.userGrantRole('bob', 'cy-reader');
  await cluster.grant('cy', { read: ['/d/'] });
  await cluster.revoke('cy', { read: ['/c/'] });
  t.deepEqual(await stored('cy'), ['cy-reader2: read /d/']);
  await runHere(['user', 'remove', 'cy', '--yes', '--dir', dir]);
  t.deepEqual(await root.auth.roleList(), [
    'cy-reader',
    'quorate-until/2098-02-01T00:00:00.000Z/ann/team',
    'root',
    'team',
  ]);
  t.deepEqual(await stored('bob'), ['cy-reader: read /c/', team]);
});

test.serial('an invitation replaces the access of an earlier one until the user has joined', async (t) => {
  const portal = { host: 'localhost', port: await freePort() };
  const { dir, runOk, stored, endDates, refused, hasOnlyRoles } = await startWithTeam(t, { portal });
  await runOk('invite kim --read /shpo/ --until 2097-01-31');
  t.regex((await runOk('invite kim --read /shop/')).stderr, /earlier link no longer works/);
  t.deepEqual(await stored('kim'), ['kim-reader: read /shop/']);
  await runOk('user grant kim --read /brief/ --until 2096-01-31');
  await runOk('invite kim --withdraw');
  await runOk('invite kim --role team');
  t.deepEqual(await stored('kim'), [team]);
  t.deepEqual(endDates('kim'), { team: '2097-01-31' });
  await hasOnlyRoles('team');
  await runOk('invite kim --role team --until never');
  t.is(endDates('kim'), undefined);
  await openHistoryFile(dir).record([{ kind: 'device-added', user: 'kim', by: 'kim' }], new Date());
  await refused('invite kim --read /other/', /already has the user kim/);
});

test.serial('a kit for Patroni does not replace the password of a user in the store unasked', async (t) => {
  const { root, refused } = await startWithTeam(t);
  await root.auth.userAdd('patroni', 'in use');
  await refused('user add db patroni --for patroni', /already has a user patroni.*--password-stdin/s);
});
