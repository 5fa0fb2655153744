// Tests whom a member admits. Probes, rotations and the verification of auth all decide by this.

import { type ClientTls, ClusterError, connectionFailureOf, type EtcdClient } from '#cluster';
import { clientUrl } from '../../plan/plan.ts';
import { type ProbedMember, tryRead, withNewConnection } from './members.ts';

/** `tls` has the CAs that verify the member, and a certificate that it is expected to accept. */
export type AdmissionTarget = Pick<ProbedMember, 'member' | 'call'> & { readonly tls: ClientTls };

/** A certificate and its key, and other CAs than the target's if the client has them. */
export type Candidate = ClientTls;

export const noCertificate: Candidate = {};

function isAlert(error: unknown): boolean {
  const failure = connectionFailureOf(error);
  return failure === 'certificate-required' || failure === 'client-rejected' || failure === 'client-expired';
}

/** A request is only sent on a connection that the member has accepted. Node.js has many texts for a closed one. */
function isClosedAtOnce(error: unknown): boolean {
  if (!(error instanceof ClusterError) || error.details.sent !== false) return false;
  const failure = connectionFailureOf(error);
  return failure === 'closed' || failure === 'other';
}

/** Needs neither a user nor a quorum, and is not logged as a denied request. */
async function ping(client: EtcdClient, { member, call }: AdmissionTarget): Promise<void> {
  try {
    await client.health(clientUrl(member), call);
  } catch (error) {
    const isResponse =
      error instanceof ClusterError && ['not-supported-for-learner', 'unimplemented'].includes(error.code);
    if (!isResponse) throw error;
  }
}

/**
 * A TLS alert is a rejection. Node's servers, and etcd for a revoked certificate, just close the connection, as do a
 * stopping member and a proxy at its limit. So that counts only if it happens again while a new valid connection works.
 * @param attempt - opens a new connection, and makes requests that may be repeated
 * @throws {@link ClusterError} if the result says nothing about the certificate
 */
export async function unlessRejected<Result>(
  at: AdmissionTarget,
  attempt: () => Promise<Result>,
): Promise<Result | 'rejected'> {
  try {
    return await attempt();
  } catch (error) {
    if (isAlert(error)) return 'rejected';
    if (!isClosedAtOnce(error)) throw error;
  }
  // The control connects second, so it can't take the last place at a proxy.
  const [again, control] = await Promise.allSettled([
    attempt(),
    withNewConnection(at.member, at.tls, (client) => ping(client, at)),
  ]);
  if (again.status === 'fulfilled') return again.value;
  if (isAlert(again.reason)) return 'rejected';
  if (!isClosedAtOnce(again.reason)) throw again.reason;
  if (control.status === 'rejected') throw control.reason;
  return 'rejected';
}

/**
 * Runs `work` on a new connection with the candidate's certificate.
 * @throws The errors of `unlessRejected`
 */
export function tryAs<Result>(
  at: AdmissionTarget,
  candidate: Candidate,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result | 'rejected'> {
  const { ca } = at.tls;
  const tls = { ...(ca !== undefined && { ca }), ...candidate };
  return unlessRejected(at, () => withNewConnection(at.member, tls, work));
}

/**
 * Whether the member lets the candidate connect.
 * @throws The errors of `unlessRejected`
 */
export const isAdmitted = async (at: AdmissionTarget, candidate: Candidate): Promise<boolean> =>
  (await tryAs(at, candidate, (client) => ping(client, at))) !== 'rejected';

/** `user-empty` for a certificate with a common name shows that the member does not take that name for a user. */
export type Admission = 'rejected' | Awaited<ReturnType<typeof tryRead>>;

/**
 * Connects, and reads a key without a password.
 * @throws The errors of `unlessRejected`
 */
export const tryAdmission = (at: AdmissionTarget, candidate: Candidate): Promise<Admission> =>
  tryAs(at, candidate, (client) => tryRead(client, at.call));
