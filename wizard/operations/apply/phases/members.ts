// The phase that starts, restarts, upgrades and adds members. How it does that depends on their `MemberUpdater`.

import assert from 'node:assert/strict';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import { matchMembers } from '../../../members/client/member-match.ts';
import { reopenWorkspace, type Workspace } from '../../../members/workspace.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { automaticChange, type Change, isAutomatic, refusedChange } from '../../edits/change.ts';
import { findKitLockouts } from '../../edits/lockouts.ts';
import { describeImpairment, type LiveMembers } from '../../member-state/live.ts';
import { prepareAddedMembers } from '../../start/join.ts';
import { haveHostsSettings, joinChange, memberSections } from '../members/updater.ts';
import type { Observation, Phase } from './phase.ts';

/** Finds what an interrupted or failed membership change left behind: learners, and members that the cluster lacks. */
async function findMembershipChanges(
  { plan, dirState, runtime }: Workspace,
  { live: { list }, added }: Observation,
): Promise<Change[]> {
  if (list === undefined || (await runtime.driver.manager(dirState)) === 'user') return [];
  const { entries } = matchMembers(plan.members, list);
  return plan.members
    .filter((member) => !added.includes(member))
    .flatMap((member) => {
      const subject = `member ${member.name}`;
      const entry = entries.get(member.name);
      if (entry === undefined)
        return [refusedChange(subject, 'has run before, but is no longer in the cluster', command('recover'))];
      return entry.learner ? [automaticChange('member', 'change', subject, 'is promoted to a voter')] : [];
    });
}

function findSilentMembers({ plan }: Workspace, live: LiveMembers): WizardError[] {
  const names = plan.members.flatMap(({ name }) =>
    live.serving.some(({ member }) => member.name === name) ? [] : name,
  );
  const silent = names.filter((name) => describeImpairment(live, name) === undefined);
  const problems = [
    ...(silent.length === 0 ? [] : [`members do not respond, or have no leader: ${silent.join(', ')}`]),
    ...names.filter((name) => !silent.includes(name)).map((name) => `${name} ${describeImpairment(live, name)}`),
  ];
  if (problems.length === 0) return [];
  return [new WizardError('unhealthy', problems.join('; '), { hint: [{ command: ['doctor'] }] })];
}

/** The hosts can't be compared with a list of members that the cluster does not have yet, so the record stands in. */
async function listFromPlans({ plan, dirState }: Workspace, { added }: Observation): Promise<readonly Change[]> {
  const { listRestarts } = await import('../review/members.ts');
  const restarts = listRestarts((await readAppliedPlan(dirState)) ?? plan, plan);
  return [...restarts.map(({ fields, ...change }) => change), ...added.map(joinChange)];
}

export const members: Phase = {
  async list(workspace, observed) {
    const { live, steps, updater, departures } = observed;
    if (departures.length > 0 && live.list !== undefined) return { changes: await listFromPlans(workspace, observed) };
    const { changes, unknown = [], unverified = [] } = await updater.list(workspace, observed);
    return {
      changes: [
        ...(await findMembershipChanges(workspace, observed)),
        ...(steps.length + changes.length > 0 ? await findKitLockouts(workspace, live) : []),
        ...changes,
      ],
      unknown: [...unknown, ...(changes.length === 0 ? findSilentMembers(workspace, live) : [])],
      unverified,
      startsCluster: live.list === undefined && changes.some(isAutomatic),
    };
  },

  async check({ workspace, request: { listed } }) {
    // `deploy` checks the hosts before its own question.
    if (listed === undefined) return;
    const { updater, added, release = {}, allowsDowngrade = false } = listed;
    if (listed.departures.length === 0) await updater.check(workspace, release, allowsDowngrade);
    await prepareAddedMembers(workspace, added, release);
  },

  async run({ workspace: before, request }, record) {
    assert(request.members, 'the phase `members` needs its options');
    const { updater, ...options } = request.members;
    const incomplete = await updater.apply(before, {
      ...options,
      async review(rollout, added) {
        await options.review?.(rollout, added);
        // A login that works is in effect, even if the cluster is broken. `quorate recover` then needs it.
        if (rollout.facts.some(({ host }) => host !== undefined)) await record([['cluster', 'ssh']]);
      },
    });
    const workspace = await reopenWorkspace(before);
    if (incomplete === undefined && (updater.isManual || (await haveHostsSettings(workspace)))) await record();
    return { workspace, incomplete };
  },

  records: memberSections,
};
