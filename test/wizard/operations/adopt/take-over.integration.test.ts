// The checks of a takeover that ask the running members. test/servers/takeover.long.test.ts takes over hosts.

import { recordAdoptedMembers } from '../../../../wizard/dir/adoption.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import type { HostContext } from '../../../../wizard/members/runtime/hosts/host.ts';
import type { DeployTarget } from '../../../../wizard/members/runtime/hosts/inspection.ts';
import { checkTakeOver } from '../../../../wizard/members/runtime/hosts/take-over.ts';
import type { Member } from '../../../../wizard/plan/plan.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan } from '../../decisions/fixtures.ts';
import { adopted, test } from './adopted.ts';

const asTarget = (member: Member) => ({ member, state: { isForeign: true, isRunning: true } }) as DeployTarget;

test('members are not taken over if the others would lose contact with them', async (t) => {
  const { cluster, dir, run } = await adopted(t, { members: 2, ca: 'separate' });
  // `adopt` records the members only for a plan that is not `run: local`.
  await recordAdoptedMembers(onDisk(dir), ['n0', 'n1']);
  const plan = readPlan(dir);
  const { members } = plan;
  const context = testWorkspace(dir, plan) as unknown as HostContext;
  const check = (taken: readonly Member[]) => checkTakeOver(context, taken.map(asTarget));

  await t.notThrowsAsync(check(members));
  const onlyN1 = members.filter(({ name }) => name === 'n1');
  await t.throwsAsync(check(onlyN1), { message: /must be taken over together, including n0$/ });
  const moved = members.map((member) => ({ ...member, peerPort: 1 }));
  await t.throwsAsync(check(moved), { message: /n0: the other members know it as / });

  // The peers trust only the CA of the servers.
  await run(0, 'cert', 'ca-import', cluster.clientCa.certificate, cluster.clientCa.key);
  await run(2, 'apply', '--yes');
  await t.throwsAsync(check(members), { message: /n0: it rejects certificates of the CA in / });
});
