// Members that the cluster has and the plan lacks: another tool added them, or the plan is an older revision.

import type { EtcdClient, MemberInfo } from '#cluster';
import type { DirState } from '../../dir/dir-state.ts';
import { acceptsConnections } from '../../members/client/health.ts';
import { matchMembers } from '../../members/client/member-match.ts';
import { clusterListOf, hasResponded, requestList, serves, surveyMembers } from '../../members/client/survey.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { hostOfUrl, httpsPortOf } from '../../plan/address.ts';
import type { Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

export interface MemberDifferences {
  /** The members of the cluster that the plan lacks, except those that never started. */
  readonly unplanned: readonly MemberInfo[];
  /** The members of the plan that the cluster lacks, as during a recovery. */
  readonly absent: readonly string[];
}

/**
 * Compares the cluster's member list with the plan. It needs no quorum, and finds no differences if no member responds.
 */
export async function compareMemberLists(
  client: EtcdClient,
  plan: Plan,
  signal: AbortSignal,
): Promise<MemberDifferences> {
  return findMemberDifferences(plan, await requestList(client, 'serializable', { signal }));
}

/**
 * Compares a member list with the plan.
 * @param live - The cluster's member list. If it is undefined, no differences are found.
 */
export function findMemberDifferences(plan: Plan, live: readonly MemberInfo[] | undefined): MemberDifferences {
  if (live === undefined) return { unplanned: [], absent: [] };
  const { unplanned, absent } = matchMembers(plan.members, live);
  return { unplanned: unplanned.filter(({ name }) => name !== ''), absent: absent.map(({ name }) => name) };
}

export const describeAbsentMembers = (names: readonly string[]): string =>
  `members of the plan are not in the cluster: ${names.join(', ')}`;

export const describeUnplannedMembers = (names: readonly string[]): string =>
  `the cluster has members that the plan lacks: ${names.join(', ')}`;

export const unplannedMembersHint = (plan: Plan): string =>
  runtimeFor(plan).layout.hasMemberFiles
    ? `add them to the plan, or remove each with ${command('member remove NAME')}`
    : `update the plan with ${command('adopt')}`;

async function isAnyListening(members: readonly Parameters<typeof acceptsConnections>[0][]): Promise<boolean> {
  return (await mapConcurrent(members, (member) => acceptsConnections(member))).includes(true);
}

/**
 * Checks that the plan has every member of the cluster. Call it before the plan's members become a new cluster, because
 * any other member would keep serving the old cluster. It throws `plan-differs` if a member that the plan lacks may
 * still be serving.
 * @returns False if no member responds, so that nothing could be compared.
 */
export async function requireAllMembersPlanned(
  plan: Plan,
  { dir, dirState, signal }: { readonly dir: string; readonly dirState: DirState; readonly signal: AbortSignal },
): Promise<boolean> {
  if (!(await isAnyListening(plan.members))) return false;
  const responses = await surveyMembers({ plan, dir, dirState, signal }, plan.members, { list: 'serializable' });
  const { unplanned } = findMemberDifferences(plan, clusterListOf(responses));
  if (unplanned.length === 0) return responses.some(hasResponded);
  const urls = unplanned.flatMap(({ clientUrls }) => clientUrls).map((url) => new URL(url));
  const mayServe =
    responses.some(serves) ||
    (await isAnyListening(urls.map((url) => ({ host: hostOfUrl(url), clientPort: httpsPortOf(url) }))));
  // Without a quorum, lost members can only be deleted from the plan, and not from the cluster.
  if (!mayServe) return true;
  const what = describeUnplannedMembers(unplanned.map(({ name }) => name));
  throw new WizardError('plan-differs', `${what}. They would keep the old data as a second cluster`, {
    hint: `${unplannedMembersHint(plan)}, then run this command again`,
  });
}
