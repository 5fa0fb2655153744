// Runs a probe at each member, on a connection to that member alone.

import pLimit from 'p-limit';
import { type CallOptions, type ClientTls, ClusterError, type ClusterErrorCode, type EtcdClient } from '#cluster';
import { type ClientFiles, PkiError } from '#pki';
import { connectToMembers, type LoadedKit, loadKit, readAdminTls } from '../../members/client/client.ts';
import { locateUnplannedMembers } from '../../members/client/unplanned-members.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Member, rootUserAndRole } from '../../plan/plan.ts';
import { mapConcurrent, successfulResults } from '../../util/concurrent.ts';
import { type Claim, type Outcome, type Statement, unverified, type Verification } from './verification.ts';

/** One member, as a probe sees it. */
export interface ProbedMember {
  readonly member: Member;
  /** Connected to this member only. */
  readonly root: EtcdClient;
  /** Root's certificate and key, and the CAs that verify the member. */
  readonly tls: ClientFiles;
  /** For every request of the probe. */
  readonly call: CallOptions & { readonly signal: AbortSignal };
}

export interface Probe {
  readonly statement: Statement;
  /** Set if it uses only root's connection, so that it does not count towards `maxProbes`. */
  readonly usesRootOnly?: true;
  /** A `ClusterError` that it does not handle leaves the claim unverified. It may return a more precise claim. */
  run(at: ProbedMember): Promise<Outcome & Partial<Pick<Statement, 'claim'>>>;
}

export const probeTimeoutMs = 5_000;

/** Each probe costs a TLS handshake at every member. */
export const maxProbes = 20;

/** On a slow machine, more handshakes at once would use up each other's time limit. */
const maxConnectingProbes = 4;

/** Errors that are a member's decision about a request, so the member has accepted the connection. */
const denials: readonly ClusterErrorCode[] = ['permission-denied', 'user-empty', 'user-not-found', 'auth-failed'];

export const isDenial = (error: unknown): error is ClusterError =>
  error instanceof ClusterError && denials.includes(error.code);

/** The message without the endpoint, so that the results of several members can be merged. */
export function reasonOfFailure({ message, details }: ClusterError): string {
  const prefix = `${details.endpoint}: `;
  return message.startsWith(prefix) ? message.slice(prefix.length) : message;
}

/**
 * A member serves this alone, even without a quorum, and returns no key.
 * @returns `allowed`, or the denial's code
 */
export async function tryRead(client: EtcdClient, call: CallOptions): Promise<'allowed' | ClusterErrorCode> {
  try {
    await client.range({ key: Buffer.of(0), countOnly: true, serializable: true }, call);
    return 'allowed';
  } catch (error) {
    if (isDenial(error)) return error.code;
    throw error;
  }
}

/** Runs `work` on a new connection. */
export async function withNewConnection<Result>(
  member: Member,
  tls: ClientTls,
  work: (client: EtcdClient) => Promise<Result>,
): Promise<Result> {
  const client = await connectToMembers([member], tls, { isNew: true });
  return work(client).finally(() => client.close());
}

function asUnverified(error: unknown, signal: AbortSignal): Outcome {
  if (signal.aborted) throw error;
  if (error instanceof ClusterError) return unverified(reasonOfFailure(error));
  if (error instanceof PkiError) return unverified(error.message);
  throw error;
}

async function probeMember(
  member: Member,
  kit: Promise<LoadedKit>,
  probes: readonly Probe[],
  signal: AbortSignal,
): Promise<Verification[]> {
  const call = { signal, timeoutMs: probeTimeoutMs };
  const resultOf = (probe: Probe, outcome: Outcome): Verification => ({
    ...probe.statement,
    member: member.name,
    ...outcome,
  });
  let root: EtcdClient | undefined;
  try {
    const { tls, connect } = await kit;
    root = await connect([member]);
    // A member that does not respond costs one timeout, however many probes there are.
    await tryRead(root, call);
    const at = { member, root, tls, call };
    const run = (probe: Probe): Promise<Outcome> => probe.run(at).catch((error) => asUnverified(error, signal));
    const limit = pLimit(maxConnectingProbes);
    const start = (probe: Probe): Promise<Outcome> => (probe.usesRootOnly ? run(probe) : limit(run, probe));
    return await Promise.all(probes.map(async (probe) => resultOf(probe, await start(probe))));
  } catch (error) {
    const outcome = asUnverified(error, signal);
    return probes.map((probe) => resultOf(probe, outcome));
  } finally {
    root?.close();
  }
}

/** Claims that access has ended. They are false while any member of the cluster still grants it. */
const clusterWideClaims: readonly Claim[] = ['certificate-rejected', 'password-ended', 'user-removed', 'roles-apply'];

const untried = (probes: readonly Probe[], why: string): Verification[] =>
  probes.map(({ statement }) => ({ ...statement, ...unverified(why) }));

/** @returns undefined if the cluster's member list is unknown */
async function probeUnplannedMembers(
  workspace: Workspace,
  only: readonly Member[],
  kit: Promise<LoadedKit>,
  probes: readonly Probe[],
): Promise<readonly Verification[] | undefined> {
  const unplanned = probes.length === 0 ? [] : await locateUnplannedMembers(workspace, only);
  if (unplanned === undefined) return undefined;
  const results = await mapConcurrent(unplanned, async (each) =>
    'member' in each
      ? probeMember(each.member, kit, probes, workspace.signal)
      : untried(probes, each.unreachable).map((result) => ({ ...result, member: each.name })),
  );
  return results.flat();
}

/**
 * Runs the probes at the plan's members in parallel. A probe of ended access also runs at every other member that the
 * cluster lists. Probes beyond the limit are unverified.
 * @param only - Leaves out the plan's other members, for example because they are known to be down.
 */
export async function probeMembers(
  workspace: Workspace,
  probes: readonly Probe[],
  only = workspace.plan.members,
): Promise<readonly Verification[]> {
  const { dirState, signal } = workspace;
  if (probes.length === 0 || only.length === 0) return [];
  const kit = loadKit(rootUserAndRole, dirState);
  const beyondLimit = probes.filter(({ usesRootOnly }) => !usesRootOnly).slice(maxProbes);
  const tried = probes.filter((probe) => !beyondLimit.includes(probe));
  const clusterWide = tried.filter(({ statement }) => clusterWideClaims.includes(statement.claim));
  const [ofPlanned, ofUnplanned] = await Promise.all([
    Promise.all(only.map((member) => probeMember(member, kit, tried, signal))),
    probeUnplannedMembers(workspace, only, kit, clusterWide),
  ]);
  const results = ofPlanned.flat();
  const hasResponse = results.some(({ outcome }) => outcome !== 'unverified');
  const withoutList = hasResponse ? untried(clusterWide, 'the cluster did not list its members') : [];
  const skipped = untried(beyondLimit, `only ${maxProbes} are tried at once`);
  return [...results, ...(ofUnplanned ?? withoutList), ...skipped];
}

/** The members that serve a client without a certificate. Such an etcd can't have --client-cert-auth. */
export async function membersWithoutClientCertificates(
  { plan, dir, signal }: Workspace,
  among = plan.members,
): Promise<string[]> {
  const { ca = '' } = await readAdminTls(dir);
  const tryMember = async (member: Member): Promise<string> => {
    await withNewConnection(member, { ca }, (client) => tryRead(client, { signal, timeoutMs: probeTimeoutMs }));
    return member.name;
  };
  return successfulResults(among.map(tryMember), signal);
}
