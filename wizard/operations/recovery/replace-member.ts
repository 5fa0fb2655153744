import assert from 'node:assert';
import { acceptsConnections } from '../../members/client/health.ts';
import { hasPeerUrlOf, matchMembers } from '../../members/client/member-match.ts';
import type { Workspace } from '../../members/workspace.ts';
import { clientUrl, type Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { observeLiveMembers } from '../member-state/live.ts';
import {
  areMembersOnlyPlanned,
  type JoinOutcome,
  type MembershipOptions,
  startLearner,
  waitUntilServing,
  withMembershipLock,
} from '../members/add.ts';
import { rejectPortalHostRemoval } from '../members/remove.ts';
import { type RecoveryRequest, recoverCluster } from './recover.ts';

/** A member listens, and may be listed by its name, before it serves clients. */
const finishesStarting = async (workspace: Workspace, member: Member): Promise<boolean> =>
  (await acceptsConnections(member)) && (await waitUntilServing(workspace, member)) === undefined;

/**
 * For members that the user installs: what an earlier call has left of this replacement.
 * @returns undefined if there is a member to discard
 * @throws {@link WizardError} `answer-refused` for a healthy one
 */
async function continueReplacement(
  workspace: Workspace,
  member: Member,
  options: MembershipOptions,
): Promise<JoinOutcome | undefined> {
  const { plan, dirState, runtime, report } = workspace;
  const { name } = member;
  const planned = plan.members.find((each) => each.name === name && clientUrl(each) === clientUrl(member));
  if (planned === undefined || (await runtime.driver.manager(dirState)) !== 'user') return undefined;
  const { list = [], serving } = await observeLiveMembers(workspace);
  const entry = matchMembers([member], list).entries.get(name);
  if (entry === undefined || !hasPeerUrlOf(entry, member)) return undefined;
  const status = serving.find((each) => each.member.name === name)?.status;
  // A learner that has run and is down may have lost its data, with which it can't join again.
  if (entry.learner) {
    const canJoin = entry.name === '' || status !== undefined || (await finishesStarting(workspace, planned));
    return canJoin ? startLearner(workspace, planned, options) : undefined;
  }
  // A StatefulSet's pod can't be kept stopped.
  if (status?.errors.length !== 0 || plan.cluster.run === 'statefulset') return undefined;
  const what = `${name} is a healthy voter at that address`;
  const hint = 'to discard its data and keys anyway, stop it on its host, and run this command again';
  if (planned.joins !== true) throw new WizardError('answer-refused', what, { hint });
  report.say(`nothing changed: ${what}; ${hint}`);
  return 'voter';
}

interface ReplaceOptions extends MembershipOptions, Pick<RecoveryRequest, 'review' | 'onRestored'> {
  /** Called before a member is discarded. Reject to abort. */
  readonly agree?: () => Promise<void>;
}

/**
 * Replaces a member by an empty one, which may have another address.
 * @throws The errors of `recoverCluster`
 */
export const replaceMember = (given: Workspace, member: Member, options: ReplaceOptions): Promise<JoinOutcome> =>
  withMembershipLock(given, async (workspace) => {
    const { plan, dirState, runtime } = workspace;
    if (plan.members.some(({ name, host }) => name === member.name && host !== member.host))
      rejectPortalHostRemoval(plan, member.name);
    if (await areMembersOnlyPlanned(workspace))
      throw new WizardError('not-running', `${plan.cluster.name} is new, so ${member.name} has no data to replace`, {
        hint: [{ text: 'for another address, edit it in the plan, then run', command: ['apply'] }],
      });
    const outcome = await continueReplacement(workspace, member, options);
    if (outcome !== undefined) return outcome;
    await options.agree?.();
    await recoverCluster(workspace, {
      ...options,
      replacements: new Map([[member.name, member]]),
      restores: false,
      onlyNamed: true,
      findBackup: () => assert.fail('a replacement restores no backup'),
    });
    return (await runtime.driver.manager(dirState)) !== 'user' ? 'voter' : 'waits-for-start';
  });
