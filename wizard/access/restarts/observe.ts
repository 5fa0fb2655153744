// Observes from DIR what clears an owed restart: the members' processes and watches, and which certificates they reject.

import { hasAdminFiles } from '../../dir/admin-files.ts';
import type { OwedRestart } from '../../dir/owed-restarts.ts';
import { readUnconfirmedRevocations, type UnconfirmedRevocation } from '../../dir/unconfirmed-revocations.ts';
import { withRootClient } from '../../members/client/client.ts';
import { acceptsConnections } from '../../members/client/health.ts';
import { observeLearners } from '../../members/client/learners.ts';
import { locateUnplannedMembers } from '../../members/client/unplanned-members.ts';
import { rootTls } from '../../members/client/versions.ts';
import { pendingUploads, stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { clientUrl, type Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { isAccepted, probeRevocations } from '../probes/revocations.ts';
import type { Verification } from '../probes/verification.ts';
import { readCurrentActivity } from './activity.ts';
import type { Admission, ClusterObservation, MemberObservation } from './settle.ts';

export type ObserverSite = Pick<Workspace, 'plan' | 'dir' | 'dirState' | 'signal' | 'runtime'>;

/** The members that Quorate runs on this machine, and that have no process. They will start with DIR's files. */
export async function findStoppedMembers(site: ObserverSite): Promise<readonly string[]> {
  const foreign = await site.runtime.driver.foreignMembers(site.dirState);
  return (await stoppedMembers(site)).filter((name) => !foreign.includes(name));
}

/** The members that accept connections, if root's kit can be used to ask them. */
export async function findReachableMembers({ dir }: ObserverSite, among: readonly Member[]): Promise<Member[]> {
  if (!(await hasAdminFiles(dir))) return [];
  const accepts = await Promise.all(among.map((member) => acceptsConnections(member)));
  return among.filter((_, at) => accepts[at]);
}

/**
 * Observes all members, including those that the plan lacks.
 * @param reachable - The plan's members to ask. The others count as silent, unless they are known to be stopped.
 */
export async function observeMembers(site: ObserverSite, reachable: readonly Member[]): Promise<ClusterObservation> {
  const { plan, dir, dirState, signal } = site;
  const unplanned = reachable.length === 0 ? undefined : await locateUnplannedMembers(site, reachable);
  const stopped = await findStoppedMembers(site);
  const ask = (member: Member): Promise<MemberObservation> =>
    withRootClient({ ...plan, members: [member] }, dirState, async (client) => ({
      member: member.name,
      ...(await readCurrentActivity(client, clientUrl(member), await rootTls(dir), signal)),
    }));
  const ofPlan = await mapConcurrent(plan.members, async (member): Promise<MemberObservation> => {
    const { name } = member;
    const observed = reachable.some((each) => each.name === name) ? await ask(member) : { member: name };
    return { ...observed, isStopped: observed.process === undefined && stopped.includes(name) };
  });
  const isUnknown =
    reachable.length > 0 && ofPlan.some(({ hasWatches, isStopped }) => !isStopped && hasWatches === undefined);
  const learners = isUnknown ? (await observeLearners(site, reachable)).map(({ name }) => name) : [];
  // A member that has never started is listed by its peer URL.
  const started = unplanned?.filter(({ name }) => !name.includes('://')) ?? [];
  const others = await mapConcurrent(started, async (each) =>
    'member' in each ? ask(each.member) : { member: each.name },
  );
  return {
    members: [
      ...ofPlan.map((each) => (learners.includes(each.member) ? { ...each, hasWatches: false } : each)),
      ...others,
    ],
    isComplete: unplanned !== undefined || ofPlan.every(({ isStopped }) => isStopped),
  };
}

export interface Admissions {
  readonly results: readonly Verification[];
  of(entry: OwedRestart, member: string): Admission;
}

/** Tries the entries' certificates at the members. One that is not unconfirmed has been rejected by all before. */
export async function observeAdmissions(
  workspace: Workspace,
  entries: readonly OwedRestart[],
  reachable: readonly Member[],
): Promise<Admissions> {
  const { dirState } = workspace;
  const isOf = ({ kind, serials, users }: OwedRestart, { serial, subject }: UnconfirmedRevocation): boolean =>
    kind === 'connections' && (serials?.includes(serial) === true || users.includes(subject));
  const isWanted = (revocation: UnconfirmedRevocation): boolean => entries.some((entry) => isOf(entry, revocation));
  const unconfirmed = (await readUnconfirmedRevocations(dirState, workspace.now())).filter(isWanted);
  const results = unconfirmed.length === 0 ? [] : await probeRevocations(workspace, isWanted, { only: reachable });
  const pending = await pendingUploads(workspace);
  return {
    results,
    of(entry, member) {
      const serials = unconfirmed.flatMap((each) => (isOf(entry, each) ? each.serial : []));
      const own = results.filter((each) => each.member === member && serials.includes(each.serial ?? ''));
      if (own.some(isAccepted)) return 'accepts';
      if (serials.length === 0)
        return pending.some((each) => each.member === member && each.scope === 'certificates') ? 'unknown' : 'rejects';
      return own.length > 0 && own.every(({ outcome }) => outcome === 'confirmed') ? 'rejects' : 'unknown';
    },
  };
}
