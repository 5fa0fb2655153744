// Asks members for their status and their member list. Every command that needs to know who responds, serves or leads
// builds on these responses, so that all commands wait equally long, and mean the same by those words.

import {
  type CallOptions,
  ClusterError,
  type EtcdClient,
  hasServerResponded,
  type MemberInfo,
  type MemberStatus,
} from '#cluster';
import type { Session } from '../../dir/session.ts';
import { clientUrl, type Member, type Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { withRootClient } from './client.ts';

/** A member that takes longer counts as down. */
export const surveyTimeoutMs = 3_000;

/** The limit for a second request, where it would do damage to mistake a slow member for a stopped one. */
export const slowMemberTimeoutMs = 15_000;

export interface EndpointStatus {
  readonly endpoint: string;
  readonly status: MemberStatus;
}

export interface FailedRequest {
  readonly endpoint: string;
  readonly error: ClusterError;
}

export interface RespondingMember extends EndpointStatus {
  /** The member, with the address at which it responded. */
  readonly member: Member;
  /** Undefined if it was not requested, if the request failed, or if the member is a learner, which lists nothing. */
  readonly list: readonly MemberInfo[] | undefined;
}

export type MemberResponse = RespondingMember | (FailedRequest & { readonly member: Member });

export interface SurveySite extends Pick<Session, 'dir' | 'dirState' | 'signal'> {
  readonly plan: Plan;
}

export interface SurveyOptions {
  /**
   * Also requests the member list. A `linearizable` list is current, and needs a quorum. A `serializable` list is the
   * member's own copy, which may lag behind.
   */
  readonly list?: 'linearizable' | 'serializable';
  readonly timeoutMs?: number;
}

/** Whether the member has returned its status. */
export const hasResponded = <Response extends object>(
  response: Response,
): response is Extract<Response, EndpointStatus> => 'status' in response;

/** Whether the member is known to be running: it has returned its status, or it has rejected the request. */
export const isReachable = (response: EndpointStatus | { readonly error: Error }): boolean =>
  'status' in response || hasServerResponded(response.error);

/** Whether the member responds and has a leader. */
export const serves = <Response extends EndpointStatus | { readonly error: Error }>(
  response: Response,
): response is Extract<Response, EndpointStatus> => 'status' in response && response.status.leader !== 0n;

export const isLeader = ({ status }: Pick<EndpointStatus, 'status'>): boolean =>
  status.leader === status.header.memberId;

/** Returns the error of a failed request. Rethrows the caller's cancellation, which says nothing about the member. */
function asFailure(error: unknown, { signal }: CallOptions): ClusterError {
  if (!(error instanceof ClusterError) || (error.code === 'cancelled' && signal?.aborted)) throw error;
  return error;
}

/** Requests the status at one of the client's endpoints. It rejects only if it is cancelled. */
export function requestStatus(
  client: Pick<EtcdClient, 'status'>,
  endpoint: string,
  options: CallOptions,
): Promise<EndpointStatus | FailedRequest> {
  return client.status(endpoint, { timeoutMs: surveyTimeoutMs, ...options }).then(
    (status) => ({ endpoint, status }),
    (error: unknown) => ({ endpoint, error: asFailure(error, options) }),
  );
}

/** Requests the member list from any of the client's endpoints. Returns undefined if none provides it. */
export async function requestList(
  client: Pick<EtcdClient, 'memberList'>,
  kind: NonNullable<SurveyOptions['list']>,
  options: CallOptions,
): Promise<readonly MemberInfo[] | undefined> {
  const call = { timeoutMs: surveyTimeoutMs, ...options, serializable: kind === 'serializable' };
  const result = await client.memberList(call).catch((error: unknown) => asFailure(error, options));
  return result instanceof ClusterError ? undefined : result;
}

/** The status at each of the client's endpoints that responds. */
export async function respondingMembers(
  client: Pick<EtcdClient, 'endpoints' | 'status'>,
  signal: AbortSignal,
): Promise<readonly EndpointStatus[]> {
  const responses = await mapConcurrent(client.endpoints, (endpoint) => requestStatus(client, endpoint, { signal }));
  signal.throwIfAborted();
  return responses.filter(hasResponded);
}

/**
 * Asks one member, as root.
 * @throws {@link WizardError} `files-refused` if root's kit can't be used.
 */
export function surveyMember(
  { plan, dirState, signal }: SurveySite,
  member: Member,
  { list: kind, timeoutMs = surveyTimeoutMs }: SurveyOptions = {},
): Promise<MemberResponse> {
  const call = { signal, timeoutMs };
  return withRootClient({ ...plan, members: [member] }, dirState, async (client) => {
    const response = await requestStatus(client, clientUrl(member), call);
    if (!hasResponded(response)) return { member, ...response };
    const { learner, leader } = response.status;
    const canList = kind !== undefined && !learner && (kind === 'serializable' || leader !== 0n);
    return { member, ...response, list: canList ? await requestList(client, kind, call) : undefined };
  });
}

/** Asks the members concurrently, so that any number of unreachable hosts costs one timeout. */
export const surveyMembers = (
  site: SurveySite,
  members: readonly Member[],
  options?: SurveyOptions,
): Promise<readonly MemberResponse[]> => mapConcurrent(members, (member) => surveyMember(site, member, options));

/**
 * The cluster's member list, or undefined if no member has provided one. The leader's list is preferred, because a
 * member that was just removed has an old one, and etcd 3.4 never confirms a list with the quorum.
 */
export function clusterListOf(responses: readonly MemberResponse[]): readonly MemberInfo[] | undefined {
  const listing = responses.filter(hasResponded).filter(({ list }) => list !== undefined);
  return (listing.find(isLeader) ?? listing[0])?.list;
}
