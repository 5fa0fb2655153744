// When a restart is owed, waits or is refused. The cases write their entries directly, and share two members of etcd.

import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { readActivity } from '../../../../wizard/access/restarts/activity.ts';
import { closeBeforeGrant, closeOpenConnections } from '../../../../wizard/access/restarts/close.ts';
import {
  oweInDirAt,
  oweRestarts,
  readOwedRestarts,
  saveOwedRestarts,
  withdrawOwedRestarts,
} from '../../../../wizard/access/restarts/in-dir.ts';
import {
  oweInStore,
  readStoredRestarts,
  saveStoredRestart,
  settleStoredRestarts,
} from '../../../../wizard/access/restarts/in-store.ts';
import { observeOwedRestarts } from '../../../../wizard/access/restarts/open-connections.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import {
  type Loss,
  newOwedRestart,
  type OwedRestart,
  owedRestartsSection,
} from '../../../../wizard/dir/owed-restarts.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { updateUnconfirmedRevocations } from '../../../../wizard/dir/unconfirmed-revocations.ts';
import { rootTls } from '../../../../wizard/members/client/versions.ts';
import type { Member } from '../../../../wizard/plan/plan.ts';
import { Connection } from '../../../lifecycle/access/connection.ts';
import { testAuthority } from '../../../support/certificates.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { until } from '../../../support/wait.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan, signal } from '../../decisions/fixtures.ts';

const { serial: test } = requires('etcd');

/** The user app has a role. The store has no user gone. */
const clusterOf = shared(async (t) => {
  const { cluster, runOk } = await prepared(t, { engine: 'etcd', count: 2, keyType: 'ecdsa-p256' });
  await runOk('up --detach');
  const file = (suffix: string): string => readFileSync(cluster.at(`users/app/app.${suffix}`), 'utf8');
  return {
    cluster,
    plan: readPlan(cluster.dir),
    store: { client: rootClient(t, cluster), tls: await rootTls(cluster.dir), signal },
    app: { cert: file('crt'), key: file('key') },
    unusedPort: await freePort(),
  };
});

interface Given {
  readonly owed?: readonly (Loss & Pick<OwedRestart, 'members'>)[];
  /** Whether m1 serves a watch. */
  readonly isWatched?: true;
  /** The subject of the revoked certificate `01`, which the members still accept. */
  readonly accepted?: string;
  /** The members of the plan. `m2?` has an address at which nothing responds, and m3 is not running. */
  readonly planned?: string;
  readonly confirms?: true;
}

async function arrange(t: ExecutionContext, { owed = [], isWatched, accepted, planned = 'm1 m2', confirms }: Given) {
  const { cluster, plan, store, app, unusedPort } = await clusterOf(t);
  const { dir } = cluster;
  const now = new Date();
  await owedRestartsSection.write(
    onDisk(dir),
    owed.map((loss) => newOwedRestart(loss, now)),
  );
  const revocation = { ...app, serial: '01', notAfter: '2099-01-01T00:00:00Z' };
  await updateUnconfirmedRevocations(onDisk(dir), now, () =>
    accepted === undefined ? [] : [{ ...revocation, subject: accepted }],
  );
  t.teardown(async () => {
    await owedRestartsSection.write(onDisk(dir), []);
    await updateUnconfirmedRevocations(onDisk(dir), now, () => []);
    for (const each of await readStoredRestarts(store.client, signal))
      await saveStoredRestart(store.client, each, undefined, signal);
  });
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  if (isWatched) {
    const connection = new Connection(endpoint, app);
    t.teardown(async () => {
      connection.close();
      await until('the watch has ended', async () => !(await readActivity(endpoint, store.tls, signal)).hasWatches);
    });
    t.truthy(await connection.watch('/app/watched'));
  }
  const members = planned.split(' ').map((word): Member => {
    const name = word.replace('?', '');
    const member = plan.members.find((each) => each.name === name) ?? {
      name,
      host: '127.0.0.1',
      peerPort: 1,
      addresses: [],
    };
    return { clientPort: unusedPort, ...member, ...(word !== name && { clientPort: unusedPort }) };
  });
  const warnings: string[] = [];
  const report = { ...silentReporter, warnOnce: (text: string) => void warnings.push(text) };
  const workspace = testWorkspace(dir, { ...plan, members }, { report, confirm: async () => confirms === true });
  const recorded = async () => (await readOwedRestarts(workspace)).map(format);
  return { cluster, store, workspace, warnings, recorded };
}

/** A star marks a member whose process is recorded. */
const format = ({ users, members }: OwedRestart): string =>
  `${users}: ${
    members === undefined
      ? 'all'
      : Object.entries(members)
          .map(([name, mark]) => name + (mark.counters ? '*' : ''))
          .sort()
  }`;

const lostRead = (...users: string[]): Loss => ({ kind: 'watches', users });
const revoked = (...users: string[]): Loss => ({ kind: 'connections', users, needsRole: true, serials: ['01'] });
const notConfirmed = /, and the restart was not confirmed$/;

/** The error of a command that ends access, and the entries that stay. */
const closings: Readonly<Record<string, readonly [Given, error: RegExp | undefined, ...left: string[]]>> = {
  'nothing is owed': [{}, undefined],
  'a lost read without watches': [{ owed: [lostRead('app')] }, undefined],
  'a lost read with a watch': [{ owed: [lostRead('gone')], isWatched: true }, notConfirmed, 'gone: m1*'],
  'a revoked certificate': [
    { owed: [revoked('app', 'gone')] },
    /certificate of app was.*confirmed/,
    'app,gone: m1*,m2*',
  ],
  'one without a role waits': [{ owed: [revoked('gone')] }, undefined, 'gone: m1*,m2*'],
  'one that needs no role does not': [
    { owed: [revoked('gone'), { ...revoked('gone'), needsRole: false }] },
    notConfirmed,
    'gone: m1*,m2*',
    'gone: m1*,m2*',
  ],
  'one that is still accepted': [
    { owed: [revoked('app'), lostRead('gone')], accepted: 'other', isWatched: true },
    /alone would not help/,
    'app: m1,m2',
    'gone: m1*',
  ],
  'another one of the user that is still accepted': [
    { owed: [{ ...revoked('app'), serials: ['02'] }], accepted: 'app' },
    /alone would not help/,
    'app: m1,m2',
  ],
  "another user's that is still accepted": [
    { owed: [{ ...revoked('app'), serials: ['02'] }, revoked('gone')], accepted: 'gone' },
    notConfirmed,
    'app: m1*,m2*',
    'gone: m1,m2',
  ],
  'a member that the plan lacks': [
    { owed: [lostRead('app')], isWatched: true, planned: 'm2' },
    notConfirmed,
    'app: m1*',
  ],
  'a member that the plan lacks is not restarted': [
    { owed: [lostRead('app')], isWatched: true, planned: 'm2', confirms: true },
    /the plan lacks a member/,
    'app: m1*',
  ],
  'a member that does not respond': [{ owed: [lostRead('app')], planned: 'm1 m2?' }, /m2 does not respond/, 'app: m2'],
  'one of two that owe it does not respond': [
    { owed: [revoked('app')], planned: 'm1 m2?' },
    notConfirmed,
    'app: m1*,m2',
  ],
  'no member responds': [{ owed: [revoked('gone')], planned: 'm1? m2?' }, /m1, m2 do not respond/, 'gone: all'],
  'a stopped member owes nothing, and prevents a restart': [
    { owed: [revoked('app')], planned: 'm1 m2 m3' },
    /without m3 could lose the quorum/,
    'app: m1*,m2*',
  ],
};

for (const [title, [given, error, ...left]] of Object.entries(closings))
  test(`closing connections: ${title}`, async (t) => {
    const { workspace, warnings, recorded } = await arrange(t, given);
    const closing = closeOpenConnections(workspace, undefined);
    if (error === undefined) await closing;
    else await t.throwsAsync(closing, { code: 'connections-open', message: error });
    t.deepEqual([await recorded(), warnings], [left, []]);
  });

test('--no-restart warns, and keeps the entry', async (t) => {
  const { workspace, warnings, recorded } = await arrange(t, { owed: [revoked('app')], confirms: true });
  await closeOpenConnections(workspace, false);
  t.regex(warnings.join(), /certificate of app was revoked/);
  t.deepEqual(await recorded(), ['app: m1*,m2*']);
});

test('a grant waits only for the connections that would get it', async (t) => {
  const owed = [revoked('gone'), revoked('app'), lostRead('gone', 'ann')];
  const { workspace } = await arrange(t, { owed, isWatched: true });
  await closeBeforeGrant(workspace, ['ann']);
  await t.throwsAsync(closeBeforeGrant(workspace, ['ann', 'gone']), {
    message: /^a certificate of gone was[^;]*new access too/,
  });
});

test('a grant needs no restart for a member that has left', async (t) => {
  const { workspace } = await arrange(t, { owed: [{ ...revoked('app'), members: { m0: {} } }] });
  await t.notThrowsAsync(closeBeforeGrant(workspace, ['app']));
});

test('a certificate that a silent member could not be asked about is not known to be rejected', async (t) => {
  const { workspace, recorded } = await arrange(t, { owed: [revoked('app')], accepted: 'app', planned: 'm1 m2?' });
  const { ids } = await observeOwedRestarts(workspace);
  t.deepEqual(await recorded(), ['app: all'], 'nothing is saved unless that is requested');
  await observeOwedRestarts(workspace, { saves: true, restarted: { members: ['m1', 'm2'], ids } });
  t.deepEqual(await recorded(), ['app: m1,m2']);
});

test('a restart counts for an unconfirmed revocation once the member rejects the certificate', async (t) => {
  const { workspace, recorded } = await arrange(t, { owed: [revoked('app')], accepted: 'app' });
  const { cert, key } = await (await testAuthority(t)).client('app');
  await updateUnconfirmedRevocations(onDisk(workspace.dir), new Date(), (all) =>
    all.map((each) => ({ ...each, cert, key })),
  );
  const { ids } = await observeOwedRestarts(workspace);
  await observeOwedRestarts(workspace, { saves: true, restarted: { members: ['m1'], ids } });
  t.deepEqual(await recorded(), ['app: m2*']);
});

test('a restart counts only for its members, and for the entries from before it', async (t) => {
  const { workspace, recorded } = await arrange(t, { owed: [revoked('app')] });
  const { ids } = await observeOwedRestarts(workspace);
  await oweRestarts(workspace, [revoked('later'), revoked()]);
  await observeOwedRestarts(workspace, { saves: true, restarted: { members: ['m1'], ids } });
  t.deepEqual(await recorded(), ['app: m2*', 'later: m1*,m2*']);
});

test('DIR has the entry before the change, and the watches that are open right after it', async (t) => {
  const { workspace, recorded } = await arrange(t, { owed: [revoked('other')], isWatched: true });
  t.deepEqual(await oweInDirAt(workspace, ['app'], recorded), ['other: all', 'app: all']);
  await oweInDirAt(workspace, [], recorded);
  t.deepEqual(await recorded(), ['other: all', 'app: m1*']);
  await withdrawOwedRestarts(workspace, 'app');
  t.deepEqual(await recorded(), ['other: all']);
});

test('a change without watches leaves no entry', async (t) => {
  const { workspace, recorded } = await arrange(t, {});
  await oweInDirAt(workspace, ['app'], recorded);
  t.deepEqual(await recorded(), []);
});

test('an observation does not clear an entry that has changed since it was read', async (t) => {
  const { workspace, recorded } = await arrange(t, { owed: [revoked('app')] });
  const read = await readOwedRestarts(workspace);
  await observeOwedRestarts(workspace, { saves: true });
  await saveOwedRestarts(workspace, new Map(read.map((entry) => [entry, undefined])));
  t.deepEqual(await recorded(), ['app: m1*,m2*']);
});

test("the store's entries outlast an observation during the change, and only a later restart clears them", async (t) => {
  const { workspace, store } = await arrange(t, { isWatched: true });
  const { client } = store;
  const read = () => readStoredRestarts(client, signal);
  const stored = async () => (await read()).map(({ entry }) => format(entry)).sort();
  const owe = <Result>(users: string[], change: () => Promise<Result>) =>
    oweInStore(client, { users, lostAt: new Date(), signal }, change);
  t.deepEqual(await owe([], stored), []);
  const during = await owe(['app'], read);
  t.is(during.length, 1);
  for (const each of during) await saveStoredRestart(client, each, undefined, signal);
  t.deepEqual(await stored(), ['app: all']);

  await t.throwsAsync(closeOpenConnections(workspace, undefined), { message: notConfirmed });
  t.deepEqual(await stored(), ['app: m1*']);
  const ids = during.map(({ entry }) => entry.id);
  await owe(['later'], read);
  t.is((await settleStoredRestarts(store, { member: 'm2', ids })).owed.length, 2);
  const { owed, members } = await settleStoredRestarts(store, { member: 'm1', ids });
  t.deepEqual([owed.map(format), await stored()], [['later: m1*'], ['later: m1*']]);
  t.deepEqual(
    members.map(({ isHealthy }) => isHealthy),
    [true, true],
  );
  t.is(members.filter(({ isLeader }) => isLeader).length, 1);
});

test('only the members that owe it are restarted', async (t) => {
  const owed = [
    { ...revoked('app'), members: { m2: {} } },
    { ...revoked('gone'), members: { m1: {} } },
  ];
  const { cluster, workspace, recorded } = await arrange(t, { owed, confirms: true });
  const before = [cluster.pid('m1'), cluster.pid('m2')];
  await closeOpenConnections(workspace, true);
  t.is(cluster.pid('m1'), before[0]);
  t.not(cluster.pid('m2'), before[1]);
  t.deepEqual(await recorded(), ['gone: m1*']);
});
