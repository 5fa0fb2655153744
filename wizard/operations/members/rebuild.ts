// After the loss of a majority: one member removes all others from its cluster, and they join again without data.

import assert from 'node:assert';
import { successfulResults } from '../../concurrent.js';
import { withPortalMember } from '../../plan/edit-text.js';
import type { Member, NewMember } from '../../plan/plan.js';
import { memberSchema } from '../../plan/schema.js';
import { withRootClient } from '../../store/client.js';
import { responseTimeoutMs, waitUntilHealthy } from '../../store/health.js';
import { editPlan, previewPlanEdit } from '../../workspace/plan-store.js';
import { membersAwaitingRebuild, rebuildStateSection } from '../../workspace/rebuild-record.js';
import { openWorkspace, type Workspace } from '../../workspace/workspace.js';
import { addMember, type MembershipOptions } from './add.js';
import { decommissionMember, describeMemberRemoval } from './remove.js';

export interface RebuildRequest {
  readonly survivor: Member;
  readonly joining: readonly NewMember[];
  readonly unreachable: readonly string[];
}

/** All members that can be reached have to be stopped. Needs DIR's lock. @throws like `continueRebuild` */
export async function rebuildFromSurvivor(
  workspace: Workspace,
  wanted: RebuildRequest,
  options: MembershipOptions,
): Promise<void> {
  const { plan, dir } = workspace;
  const earlier = await rebuildStateSection.read(dir);
  const waiting = await membersAwaitingRebuild(plan, dir);
  const joining = [...wanted.joining, ...waiting];
  const portal = [...plan.members, ...waiting].find(({ name }) => name === (earlier?.portal ?? plan.portal?.member));
  const keepsPortal = joining.some(({ name, host }) => name === portal?.name && host === portal.host);
  await rebuildStateSection.write(dir, {
    survivor: wanted.survivor.name,
    joining: joining.map((member) => memberSchema.parse(member)),
    unreachable: [...wanted.unreachable],
    ...(keepsPortal && portal && { portal: portal.name }),
    stage: 'start',
  });
  await continueRebuild(workspace, options);
}

/**
 * Whether a recorded rebuild still fits the cluster. If the members were restored or restarted since, the survivor may
 * lack writes that the others have, and the cluster has to be diagnosed again.
 */
export async function canContinueRebuild({ plan, dir, signal }: Workspace): Promise<boolean> {
  const record = await rebuildStateSection.read(dir);
  const survivor = plan.members.find(({ name }) => name === record?.survivor);
  if (record === undefined || survivor === undefined) return false;
  const [live] = await withRootClient({ ...plan, members: [survivor] }, dir, (client) =>
    successfulResults([client.memberList({ signal, timeoutMs: responseTimeoutMs })], signal),
  );
  // Adding members discards nothing. The earlier stages discard all others, which must have left the cluster already.
  return live !== undefined && (record.stage === 'add' || live.length === 1);
}

/** Call when the cluster is healthy. Needs DIR's lock. */
export async function forgetObsoleteRebuild(workspace: Workspace): Promise<void> {
  if (!(await canContinueRebuild(workspace))) await rebuildStateSection.write(workspace.dir, undefined);
}

/** Needs DIR's lock. @throws WizardError `host-failed`, `host-unfit`, `unhealthy` · ClusterError · PkiError */
export async function continueRebuild(workspace: Workspace, options: MembershipOptions): Promise<void> {
  const { plan, dir, runtime, signal, say, progress } = workspace;
  const record = await rebuildStateSection.read(dir);
  const survivor = plan.members.find(({ name }) => name === record?.survivor);
  const control = await runtime.openControl(workspace);
  assert(record && survivor && control?.startAlone, 'a rebuild was begun');
  const current = async () => openWorkspace(workspace, await previewPlanEdit(dir, (text) => text));

  if (record.stage === 'start') {
    progress(`starting ${survivor.name} as the only member`);
    await control.startAlone(survivor);
    await withRootClient({ ...plan, members: [survivor] }, dir, (client) =>
      waitUntilHealthy(client, [survivor], { dir, signal, timeoutMs: runtime.startTimeoutMs }),
    );
    await rebuildStateSection.write(dir, { ...record, stage: 'remove' });
    say(`created a new cluster from the data of ${survivor.name}`);
  }
  if (record.stage !== 'add') {
    if (plan.portal?.member !== undefined) await editPlan(dir, (text) => withPortalMember(text, survivor.name));
    for (const { name } of plan.members.filter((member) => member !== survivor)) {
      const removal = await decommissionMember(await current(), name, { mayReturn: record.unreachable.includes(name) });
      for (const line of describeMemberRemoval(name, removal)) say(line);
    }
    await options.applyPlan((await current()).plan);
    await rebuildStateSection.write(dir, { ...record, stage: 'add' });
  }
  for (const member of record.joining) {
    progress(`adding ${member.name}`);
    await addMember(await current(), member, options);
  }
  const { portal } = record;
  if (portal !== undefined) await options.applyPlan(await editPlan(dir, (text) => withPortalMember(text, portal)));
  await rebuildStateSection.write(dir, undefined);
}
