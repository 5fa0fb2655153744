// Finds edits of the plan that can't be applied to an existing cluster.

import { join } from 'node:path';
import { listSubfolders } from '#pki';
import type { DirState } from '../../dir/dir-state.ts';
import { membersFolder } from '../../dir/layout.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { dataStateAt } from '../../members/engine/data-state.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { openWorkspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { peerUrl } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import type { LiveMembers } from '../member-state/live.ts';
import { observeLiveMembers } from '../member-state/live.ts';
import { findMemberDifferences, unplannedMembersHint } from '../member-state/unplanned.ts';
import { findAccountChange } from './account.ts';
import type { Change } from './change.ts';
import { refusedChange } from './change.ts';
import { type ClusterIdentity, refuseIdentityChanges } from './identity.ts';
import { findUnpreparedMoves } from './moves.ts';
import { withWrittenIdentity } from './written-identity.ts';

async function hasOtherEnginesData({ plan, dir, runtime }: Workspace): Promise<boolean> {
  const { driver } = runtime;
  if (driver.kind !== 'local') return false;
  const states = plan.members.map((member) => dataStateAt(plan, driver.data.folder(member, dir)));
  return (await Promise.all(states)).includes("another engine's");
}

/**
 * Returns the settings that the cluster was started with and that the plan may no longer change. Stopped local members
 * may move to servers, and get another engine once a restore has replaced their data.
 */
async function readIdentity(workspace: Workspace): Promise<ClusterIdentity> {
  const { plan, dir, dirState, runtime } = workspace;
  const applied = (await readAppliedPlan(dirState)) ?? (await withWrittenIdentity(plan, dir));
  if (applied === undefined) return {};
  const { name, engine, run } = applied.cluster;
  const { driver, layout } = runtimeFor(applied);
  const instance = driver.kind === 'ssh' ? await driver.deployedInstance(dirState) : undefined;
  const identity = { name, engine, run, instance };
  if (refuseIdentityChanges(plan, identity).length === 0 || (await driver.manager(dirState)) === 'ssh') return identity;
  // Members that Quorate has not started may pass to another tool, or from one.
  if (!layout.hasMemberFiles || (!runtime.layout.hasMemberFiles && run !== 'local')) return {};
  if ((await driver.foreignMembers(dirState)).length > 0) return {};
  if ((await observeLiveMembers(openWorkspace(workspace, applied))).serving.length > 0) return identity;
  if (driver.kind !== 'local' || !(await driver.data.hasData(dir))) return {};
  return (await hasOtherEnginesData(workspace)) ? { name, engine } : { name };
}

export const findIdentityChanges = async (workspace: Workspace): Promise<readonly Change[]> =>
  refuseIdentityChanges(workspace.plan, await readIdentity(workspace));

/** Refuses to rename a member, because its name is stored in its data and its certificates. */
async function findRenamedMembers(
  { plan, dirState }: Workspace,
  live: LiveMembers | undefined,
): Promise<readonly Change[]> {
  const formerNames = await listFormerMembers(plan, dirState);
  const applied = (await readAppliedPlan(dirState))?.members ?? [];
  const former = applied
    .filter(({ name }) => formerNames.includes(name))
    .map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] }));
  const known = live?.list ?? former;
  return plan.members.flatMap((member, at) => {
    const before = known.find(({ peerUrls }) => peerUrls.includes(peerUrl(member)))?.name;
    if (!before || before === member.name) return [];
    const hint = `set it back to ${before}; after that, for another name, run ${command('member remove', before)} and add ${member.name} to the plan`;
    return refusedChange(
      `members[${at}].name`,
      `the member at ${peerUrl(member)} is ${before}, and can't be renamed`,
      hint,
    );
  });
}

/** The members that have run and still have files in DIR, but are not in the plan. */
async function listFormerMembers(plan: Plan, dirState: DirState): Promise<readonly string[]> {
  const names = await listSubfolders(join(dirState.dir, membersFolder));
  const others = names.filter((name) => !plan.members.some((member) => member.name === name));
  const members = others.map((name) => ({ name, host: '', clientPort: 0, peerPort: 0, addresses: [] }));
  return members.length === 0 ? [] : runtimeFor({ ...plan, members }).driver.startedMembers(dirState);
}

export const missingMemberHint = (name: string): string =>
  `put its entry back; to remove it, give it removed: true, or run ${command('member remove', name)}`;

/**
 * Refuses a plan that lacks a member of the cluster. Such a member is never removed automatically, because an old
 * revision of the plan looks the same as a deliberate deletion.
 */
export async function findMissingMembers(
  { plan, dirState, runtime }: Workspace,
  { list }: LiveMembers,
): Promise<readonly Change[]> {
  const unplanned = list && findMemberDifferences(plan, list).unplanned;
  const names = unplanned?.map(({ name }) => name) ?? (await listFormerMembers(plan, dirState));
  return names
    .filter((name) => !plan.removedMembers?.includes(name))
    .map((name) => {
      const hint = runtime.layout.hasMemberFiles ? missingMemberHint(name) : unplannedMembersHint(plan);
      return {
        ...refusedChange('members', `the cluster has the member ${name}, which the plan lacks`, hint),
        action: 'remove',
      };
    });
}

/** The edits that no apply makes. */
export async function findRefusedEdits(workspace: Workspace, live?: LiveMembers): Promise<readonly Change[]> {
  const ofMembers = workspace.runtime.layout.hasMemberFiles
    ? [...(await findRenamedMembers(workspace, live)), ...(await findUnpreparedMoves(workspace, live))]
    : [];
  return [...(await findIdentityChanges(workspace)), ...(await findAccountChange(workspace)), ...ofMembers];
}

/** @throws {@link WizardError} `plan-refused` if any of these changes is refused. */
export function throwRefusals(changes: readonly Change[]): void {
  const refused = changes.filter(({ outcome }) => outcome === 'refused');
  if (refused.length === 0) return;
  const lines = refused.map(({ subject, effect }) => `\n  ${subject}: ${effect}`).join('');
  throw new WizardError('plan-refused', `the plan can't be applied:${lines}`, {
    fields: refused.map(({ subject }) => subject),
    hint: [...new Set(refused.map(({ hint }) => hint))].join('\n'),
  });
}
