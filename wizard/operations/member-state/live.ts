// Asks each member of the plan which cluster it is in.

import type { MemberInfo } from '#cluster';
import { readAppliedMember } from '../../dir/plan-store.ts';
import {
  clusterListOf,
  hasResponded,
  isReachable,
  type MemberResponse,
  type RespondingMember,
  serves,
  surveyMember,
} from '../../members/client/survey.ts';
import { allowTunnels } from '../../members/runtime/runtimes.ts';
import { openWorkspace, type Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { clientUrl } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';

/** A member's response, or the reason why no request could be sent. */
type MemberOutcome = MemberResponse | { readonly member: Member; readonly error: WizardError };

export interface LiveMembers {
  /** The members that respond and have a leader. */
  readonly serving: readonly RespondingMember[];
  /** The members that are running, but have no leader or have responded with an error. */
  readonly impaired?: readonly MemberOutcome[];
  /** The cluster's member list; undefined if no voter serves. */
  readonly list: readonly MemberInfo[] | undefined;
}

export interface ObservedMembers extends LiveMembers {
  /**
   * A response for each member of the plan, from the address at which it responds, or else from its planned address.
   */
  readonly responses: readonly MemberOutcome[];
}

async function askAt(workspace: Workspace, member: Member): Promise<MemberOutcome> {
  allowTunnels({ ...workspace.plan, members: [member] }, workspace.dirState);
  return surveyMember(workspace, member, { list: 'linearizable' }).catch((error: unknown) => {
    // Root's kit is missing. An apply creates it.
    if (error instanceof WizardError) return { member, error };
    throw error;
  });
}

/** Queries a member at its applied address, if the plan has another. It keeps that address until it is restarted. */
async function askAtPreviousAddress(workspace: Workspace, member: Member): Promise<MemberOutcome | undefined> {
  const { host, clientPort } = await readAppliedMember(workspace, member);
  const previous = { ...member, host, clientPort };
  return clientUrl(previous) === clientUrl(member) ? undefined : askAt(workspace, previous);
}

/**
 * Queries every member for its status and member list. `status`, `doctor`, `plan` and `apply` all use this observation.
 */
export async function observeLiveMembers(workspace: Workspace): Promise<ObservedMembers> {
  const answers = await mapConcurrent(workspace.plan.members, (member) =>
    Promise.all([askAtPreviousAddress(workspace, member), askAt(workspace, member)]),
  );
  const serving = answers.flatMap((both) => both.filter((each) => each !== undefined).find(serves) ?? []);
  const responses = answers.map(([previous, planned]) => (previous && hasResponded(previous) ? previous : planned));
  const isServing = ({ member }: MemberOutcome): boolean => serving.some((each) => each.member.name === member.name);
  const impaired = responses.filter((each) => isReachable(each) && !isServing(each));
  return { serving, impaired, list: clusterListOf(serving), responses };
}

export const isAnyReachable = ({ serving, impaired = [] }: LiveMembers): boolean =>
  serving.length + impaired.length > 0;

/** Says what is wrong with a member that is running but not serving. Undefined for any other member. */
export function describeImpairment({ impaired = [] }: LiveMembers, name: string): string | undefined {
  const response = impaired.find(({ member }) => member.name === name);
  return response && ('error' in response ? `responds with an error (${response.error.message})` : 'has no leader');
}

/** The workspace whose plan has only the voters that respond, to send requests to. */
export function withReachableMembers(workspace: Workspace, { serving }: LiveMembers): Workspace {
  const members = serving.filter(({ status }) => !status.learner).map(({ member }) => member);
  return openWorkspace(workspace, { ...workspace.plan, members });
}

/** Throws `unhealthy` if the members report different cluster IDs, or do not all list each other. */
export function rejectSplitCluster({ serving }: LiveMembers): void {
  const isWith = (one: RespondingMember, { status: { header } }: RespondingMember): boolean =>
    one.status.header.clusterId === header.clusterId && (one.list?.some(({ id }) => id === header.memberId) ?? true);
  for (const one of serving) {
    const strangers = serving.filter((other) => !isWith(one, other)).map(({ member }) => member.name);
    if (strangers.length === 0) continue;
    const what = `the members form separate clusters: that of ${one.member.name} lacks ${strangers.join(', ')}`;
    throw new WizardError('unhealthy', what, { hint: [{ command: ['recover'] }] });
  }
}
