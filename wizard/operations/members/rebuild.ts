// After the loss of a majority: one member removes all others from its cluster, and they join again without data.

import assert from 'node:assert';
import * as z from 'zod';
import { withPortalMember } from '../../plan/edit-text.js';
import type { Member, NewMember } from '../../plan/plan.js';
import { memberSchema } from '../../plan/schema.js';
import { withRootClient } from '../../store/client.js';
import { waitUntilHealthy } from '../../store/health.js';
import { editPlan, previewPlanEdit } from '../../workspace/plan-store.js';
import { StateSection } from '../../workspace/state.js';
import { openWorkspace, type Workspace } from '../../workspace/workspace.js';
import { addMember, type MembershipOptions } from './add.js';
import { decommissionMember, describeMemberRemoval } from './remove.js';

const rebuildSchema = z.object({
  survivor: z.string(),
  /** The members that will rejoin. They are temporarily removed from the plan. */
  joining: z.array(memberSchema),
  /** The members whose hosts may return with their old data. */
  unreachable: z.array(z.string()),
  /** The member that will host the portal again afterwards. */
  portal: z.string().exactOptional(),
  stage: z.enum(['start', 'remove', 'add']),
});

export const rebuildStateSection = new StateSection('rebuild', rebuildSchema);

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
  const portal = plan.members.find(({ name }) => name === plan.portal?.member);
  const keepsPortal = wanted.joining.some(({ name, host }) => name === portal?.name && host === portal.host);
  await rebuildStateSection.write(dir, {
    survivor: wanted.survivor.name,
    joining: wanted.joining.map((member) => memberSchema.parse(member)),
    unreachable: [...wanted.unreachable],
    ...(keepsPortal && portal && { portal: portal.name }),
    stage: 'start',
  });
  await continueRebuild(workspace, options);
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
