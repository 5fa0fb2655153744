// An end date moves later only on request, on every route, and a command that was killed can be repeated.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { openCluster } from '../../../../wizard/index.ts';
import { withUser } from '../../../../wizard/plan/edit-text.ts';
import { revisionOf, withRevision } from '../../../../wizard/plan/revision.ts';
import { decide, decisionSchema, readInvitations } from '../../../../wizard/portal/server/admin-decisions.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { main } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { answer, openPane } from '../../../support/tmux.ts';
import { portalHere } from '../../portal/here.ts';
import { fails, runOk } from '../../portal/kits.ts';

const { serial: test } = requires('etcdctl', 'tmux');

const sharedPortal = shared((t: ExecutionContext) => portalHere(t, { requests: { roles: ['root'] } }));

async function setUp(t: ExecutionContext) {
  const here = await sharedPortal(t);
  const { cluster } = here;
  const root = etcdctlAs(cluster, 'root');
  return {
    ...here,
    root,
    run: (line: string) => runOk(t, cluster, ...line.split(' ')),
    /** The user's roles in the store, each with the year of its end date. */
    async stored(user: string): Promise<string> {
      const dates = (await root('role', 'list')).split('\n').map((name) => name.split('/'));
      const { roles = [] } = JSON.parse(await root('user', 'get', user, '--write-out=json'));
      const yearOf = (role: string) => dates.find((each) => each[2] === user && each[3] === role)?.[1]?.slice(0, 4);
      return roles.map((role: string) => `${role} ${yearOf(role) ?? 'never'}`).join(', ');
    },
  };
}

test('a grant without a date, and a copy of the user, keep each date', async (t) => {
  const { cluster, run, stored } = await setUp(t);
  await run('user add ann --role writer');
  t.notRegex(await run('user grant ann root --until 2097-06-30'), /warning/);
  await run('user grant ann --read /a/ --until 2096-06-30');
  await run('user grant ann root');
  await run('user grant ann --read /a/');
  await (await openCluster({ dir: cluster.dir })).grant('ann', { read: ['/a/', '/b/'] });
  t.is(await stored('ann'), 'ann-reader 2096, ann-reader2 never, root 2097, writer never');
  t.regex(await run('user add bob --like ann --until 2098-06-30'), /does not extend .*root/);
  t.is(await stored('bob'), 'ann-reader 2096, ann-reader2 2098, root 2097, writer 2098');
  await run('user grant ann root --until never');
  t.regex(await stored('ann'), /root never/);
  await run('plan');
});

test('at a terminal, a role ends sooner only after a question', async (t) => {
  const { cluster, run, stored } = await setUp(t);
  await run('user add cy --role writer --until 2098-06-30');
  for (const [letter, code, year] of [
    ['n', 130, 2098],
    ['y', 0, 2097],
  ] as const) {
    const pane = openPane(
      t,
      `${process.execPath} ${main} user grant cy writer --until 2097-06-30 --dir ${cluster.dir}`,
    );
    await pane.shows(/cy would keep readwrite prefix \/app\/ until 2097-06-30, instead of until 2098-06-30.*sooner\?/s);
    answer(pane, letter);
    await pane.shows(new RegExp(`ended with ${code}`));
    t.is(await stored('cy'), `writer ${year}`);
  }
});

test('an approval without a date makes no role permanent', async (t) => {
  const { cluster, portal, run, stored } = await setUp(t);
  await run('user add dee --role writer');
  const request = (until: string) =>
    portal.requests.requestRole(
      { name: 'dee', proof: 'kit', from: '127.0.0.1' },
      { role: 'root', reason: 'on call', until },
    );
  await request('2097-06-30');
  const waiting = (await readInvitations(portal)).find(({ name }) => name === 'dee');
  await decide(portal, decisionSchema.parse({ id: waiting?.id, until: '' }), 'boss');
  t.is(await stored('dee'), 'root 2097, writer never');

  await request('');
  t.regex(await fails(t, cluster, 'user', 'approve', 'dee', '--yes'), /has this role until 2097-06-30.*--until never/s);
  await run('user grant dee root');
  t.is(await stored('dee'), 'root 2097, writer never');
  await run('plan');
});

test('user add --from with a duration completes what a killed run has left', async (t) => {
  const { cluster, home, root, run, stored } = await setUp(t);
  const file = join(home, 'people.csv');
  const planUser = (name: string): void => {
    writeFileSync(file, `name,role,until\n${name},writer,30d\n`);
    const text = readFileSync(cluster.at('quorate.yaml'), 'utf8');
    const until = { writer: new Date(Date.now() + 29 * 86_400_000).toISOString() };
    cluster.writePlan(() => withRevision(withUser(text, { name, roles: ['writer'], until }), revisionOf(text) + 1));
  };
  planUser('eve');
  await run(`user add --from ${file}`);
  t.regex(await stored('eve'), /^writer \d{4}$/, 'killed before the record was written');

  planUser('fay');
  await recordPlan(cluster.dir);
  await root('user', 'add', 'fay', '--no-password');
  await run(`user add --from ${file}`);
  t.regex(await stored('fay'), /^writer \d{4}$/, 'killed before the roles were granted');
  await run('plan');

  await root('user', 'revoke-role', 'fay', 'writer');
  t.regex(await run(`user add --from ${file}`), /skipped: fay no longer has the role writer/);
  await run('user grant fay writer');
});
