// The phase that removes and replaces members, as `member remove` and `member replace` do.

import assert from 'node:assert/strict';
import { readRecord } from '../../../dir/applied-plan.ts';
import { unlockCa } from '../../../dir/authority.ts';
import { recordJoinedMembers } from '../../../dir/joined-members.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import type { ReleaseOptions } from '../../../members/packaging/release.ts';
import { isNew } from '../../../members/runtime/stage.ts';
import { reopenWorkspace, type Workspace } from '../../../members/workspace.ts';
import type { Departure } from '../../../plan/departures.ts';
import { quorumSize } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { type Change, refusedChange } from '../../edits/change.ts';
import { describeDeparture, fieldOf, refuseDepartures } from '../../edits/departures.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { observeStage } from '../../member-state/stage.ts';
import type { Phase } from './phase.ts';

/** A departure never starts a new cluster from a minority. That loses writes, and needs a person at `recover`. */
function refuseWithoutQuorum({ runtime }: Workspace, live: LiveMembers, leaving: readonly Departure[]): Change[] {
  const isStaying = (name: string): boolean => !leaving.some((each) => each.name === name);
  const voters = live.list?.filter(({ learner }) => !learner) ?? [];
  const serving = voters.filter(
    ({ name }) => isStaying(name) && live.serving.some(({ member }) => member.name === name),
  );
  const left = voters.length - (voters.every(({ name }) => isStaying(name)) ? 0 : 1);
  if (serving.length >= quorumSize(left)) return [];
  const effect = `needs a quorum of the other members, and only ${serving.length} of them can serve`;
  const hint = `start them with ${runtime.texts.start}; if they are lost, use ${command('recover')}`;
  return leaving.map((departure) => refusedChange(fieldOf(departure), effect, hint));
}

/**
 * Returns the applied plan for an operation that edits it. The plan file asks for that edit already, and must keep its
 * revision, because a pipeline applies the committed file again.
 */
async function openRecord(workspace: Workspace): Promise<Workspace> {
  const { text } = await readRecord(workspace.dirState);
  assert(text !== undefined, 'a departure needs the record');
  return reopenWorkspace({ ...workspace, edited: { text, isRecord: true } });
}

async function remove(workspace: Workspace, name: string): Promise<void> {
  const { removeMember } = await import('../../members/remove.ts');
  const { data } = await removeMember(await openRecord(workspace), name);
  workspace.report.done(`removed ${name}${data === undefined ? '' : `, and moved its data to ${data}`}`);
}

async function replace(
  workspace: Workspace,
  { name, member: { replaces, ...member } }: Departure & { readonly kind: 'replacement' },
  release: ReleaseOptions,
): Promise<void> {
  const { mayRollBack } = await import('../../recovery/recover.ts');
  const { replaceMember } = await import('../../recovery/replace-member.ts');
  await recordJoinedMembers(workspace.dirState, [name]);
  const outcome = await replaceMember(await openRecord(workspace), member, {
    release,
    async review(recovery) {
      if (mayRollBack(recovery))
        throw new WizardError('unhealthy', `${name} can't be replaced without a quorum`, {
          hint: [{ command: ['recover'] }],
        });
    },
    onRestored: () => assert.fail('a replacement with a quorum restores nothing'),
  });
  if (outcome === 'voter') workspace.report.done(`replaced ${name} by a member on ${member.host}`);
}

export const departures: Phase = {
  async list(workspace, { departures: leaving, live }) {
    const applied = leaving.length === 0 ? undefined : await readAppliedPlan(workspace.dirState);
    if (applied === undefined) return { changes: [] };
    if (isNew(await observeStage(workspace, { live })))
      return { changes: leaving.filter(({ kind }) => kind === 'removal').map(describeDeparture) };
    const ofPlans = refuseDepartures(applied, leaving);
    const refused = ofPlans.length > 0 ? ofPlans : refuseWithoutQuorum(workspace, live, leaving);
    return { changes: refused.length > 0 ? refused : leaving.map(describeDeparture) };
  },

  async check({ workspace, request }) {
    if (request.listed?.departures.length) await unlockCa(workspace);
    return undefined;
  },

  /** A new cluster has nothing to replace: the next phases write the files for the new host. */
  async run({ workspace, request: { listed } }) {
    if (listed === undefined || listed.departures.length === 0) return undefined;
    const hasRun = !isNew(await observeStage(workspace, { live: listed.live }));
    for (const departure of listed.departures)
      if (departure.kind === 'removal') await remove(workspace, departure.name);
      else if (hasRun) await replace(workspace, departure, listed.release ?? {});
    return { workspace: await reopenWorkspace(workspace) };
  },

  records: [],
};
