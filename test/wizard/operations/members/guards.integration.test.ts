// Commands that would cause an outage or lose data are refused, and leave the members alone. See test/guards.md.

import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { openHistoryFile } from '../../../../wizard/access/history/file.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { writeRestoreRecord } from '../../../../wizard/dir/restore-record.ts';
import { rememberMembers } from '../../../../wizard/members/runtime/local/known-members.ts';
import { deploy } from '../../../../wizard/operations/deploy/deploy.ts';
import { removeMember } from '../../../../wizard/operations/members/remove.ts';
import { replaceMember } from '../../../../wizard/operations/recovery/replace-member.ts';
import { checkStagedData } from '../../../../wizard/operations/restore/staged-checks.ts';
import { withoutUser } from '../../../../wizard/plan/edit-text.ts';
import { defaultPortal } from '../../../../wizard/plan/values.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { shared } from '../../../support/shared-fixture.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan } from '../../decisions/fixtures.ts';

type Edit = (plan: string) => string;

const clusterOf = shared(async (t) => {
  endsBroken(t, 'the last test stops two members');
  const { cluster, run, runOk } = await prepared(t, { count: 3, keyType: 'ecdsa-p256' });
  const snapshot = cluster.at('../saved.db');
  for (const line of ['up --detach', 'user add ann --role writer', `snapshot save ${snapshot}`]) await runOk(line);
  return { cluster, run, snapshot, plan: readFileSync(cluster.at('quorate.yaml'), 'utf8') };
});

/** Gives the shared cluster another plan and record, as an older copy of DIR would have them. */
async function edited(t: ExecutionContext, edit: Edit) {
  const fixture = await clusterOf(t);
  fixture.cluster.writePlan(() => edit(fixture.plan));
  await recordPlan(fixture.cluster.dir);
  return fixture;
}

const withoutM3: Edit = (plan) => plan.replace(/.*name: m3.*\n/, '');
const withoutAnn: Edit = (plan) => withoutUser(plan, 'ann');
const withM4: Edit = (plan) =>
  plan.replace('members:\n', '$&  - { name: m4, host: 127.0.0.1, clientPort: 1, peerPort: 2, joins: true }\n');

const secondCluster = /members that the plan lacks: .*m3.*\. They would keep the old data as a second cluster/;

const refusals: readonly (readonly [situation: string, edit: Edit, says: RegExp, lines: readonly string[]])[] = [
  [
    'without a confirmation',
    (plan) => plan,
    /there is no terminal to ask for confirmation/,
    ['cert revoke ann', 'user remove ann', 'compact', 'member remove m3', 'member replace m3'],
  ],
  [
    'with an old plan, which lacks a member and a user',
    (plan) => withoutAnn(withoutM3(plan)),
    /has the member m3, which the plan lacks/,
    ['apply --yes', 'apply --live --yes'],
  ],
  ['if the plan lacks a user', withoutAnn, /still have access: ann/, ['cert rotate-ca --yes']],
  [
    'if the plan lacks a member',
    withoutM3,
    secondCluster,
    ['snapshot restore SNAPSHOT', 'snapshot restore SNAPSHOT --yes'],
  ],
  ['if the cluster lacks a member', withM4, /are not in the cluster: m4/, ['member add m5 127.0.0.1:3,4 --yes']],
];

for (const [situation, edit, says, lines] of refusals)
  for (const line of lines)
    test.serial(`${line} is refused ${situation}`, async (t) => {
      const { cluster, run, snapshot } = await edited(t, edit);
      const pids = () => cluster.members.map(({ name }) => cluster.pid(name));
      const before = pids();
      const { code, stderr } = await run(line.replace('SNAPSHOT', snapshot));
      t.not(code, 0, stderr);
      t.regex(stderr, says);
      t.deepEqual(pids(), before);
    });

/** `deploy --restore` checks before it contacts a host, so local members can stand in for those on hosts. */
async function deployRestoredData(dir: string): Promise<unknown> {
  const workspace = testWorkspace(dir, readPlan(dir));
  return deploy(workspace, { members: workspace.plan.members, restore: true, dryRun: true });
}

test.serial('restored data is not deployed if the plan lacks a member', async (t) => {
  const { cluster } = await edited(t, withoutM3);
  await t.throwsAsync(deployRestoredData(cluster.dir), { message: secondCluster });
});

test.serial('data that was restored for the other engine is not deployed', async (t) => {
  const { cluster } = await edited(t, (plan) => plan);
  mkdirSync(cluster.at('restored/m1/member/wal'), { recursive: true });
  writeFileSync(cluster.at('restored/m1/member/wal/0.wal'), '');
  t.teardown(() => rmSync(cluster.at('restored'), { recursive: true }));
  await t.throwsAsync(deployRestoredData(cluster.dir), { message: /was restored for the other engine/ });
});

test.serial('restored data is not deployed if access has ended since', async (t) => {
  const { cluster } = await edited(t, (plan) => plan);
  mkdirSync(cluster.at('restored'));
  t.teardown(() => rmSync(cluster.at('restored'), { recursive: true }));
  await writeRestoreRecord(onDisk(cluster.dir), { revision: 0, at: new Date().toISOString() });
  await t.notThrowsAsync(checkStagedData(testWorkspace(cluster.dir, readPlan(cluster.dir))));
  await openHistoryFile(cluster.dir).record([{ kind: 'removed', user: 'dan', by: 'ada' }], new Date(Date.now() + 1));
  await t.throwsAsync(deployRestoredData(cluster.dir), { message: /users or roles may have changed since/ });
});

test.serial("the portal's host leaves the cluster neither by a removal nor by a replacement", async (t) => {
  const { cluster } = await edited(t, (plan) => plan);
  // A plan file for local members can't name a member for the portal.
  const plan = { ...readPlan(cluster.dir), portal: { ...defaultPortal, host: 'localhost', member: 'm1' } };
  const workspace = testWorkspace(cluster.dir, plan);
  const elsewhere = { name: 'm1', host: '127.0.0.2', clientPort: 1, peerPort: 2, addresses: [] };
  const refusal = { message: 'the portal runs on the host of m1' };
  await t.throwsAsync(removeMember(workspace, 'm1'), refusal);
  await t.throwsAsync(replaceMember(workspace, elsewhere, { review: async () => {}, onRestored: () => {} }), refusal);
});

test.serial('members do not move once this machine has lost their peer address', async (t) => {
  const { cluster, run } = await edited(t, (plan) => plan);
  const { members } = readPlan(cluster.dir);
  const atLostAddress = members.map((member) => ({ ...member, host: '192.0.2.1', peerHost: '192.0.2.1' }));
  await rememberMembers(onDisk(cluster.dir), atLostAddress);
  t.teardown(() => rememberMembers(onDisk(cluster.dir), members));
  const before = cluster.pid('m1');
  t.regex((await run('apply --live --yes')).stderr, /^error: this machine no longer has the address 192\.0\.2\.1/m);
  t.is(cluster.pid('m1'), before);
});

// It stops two of the shared members, so it comes last.
test.serial('recover forms no new cluster while a member that the plan lacks may be serving', async (t) => {
  const { cluster, run } = await edited(t, (plan) => plan);
  t.like(await run('down m2 m3 --force'), { code: 0 });
  const silent = createServer((socket) => socket.destroy()).listen(cluster.members[2]?.clientPort, '127.0.0.1');
  t.teardown(() => silent.close());
  await once(silent, 'listening');
  cluster.writePlan((plan) => withoutM3(plan).replace(/.*name: m2.*\n/, ''));
  await recordPlan(cluster.dir);
  const before = cluster.pid('m1');
  t.regex((await run('recover --yes')).stderr, secondCluster);
  t.is(cluster.pid('m1'), before);
});
