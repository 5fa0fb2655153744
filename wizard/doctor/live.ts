// Checks a running cluster with requests, with or without a plan.

import { ClusterError, type EtcdClient, findEtcdctlProxy, hasServerResponded, withTimeout } from '#cluster';
import type { Session } from '../dir/session.ts';
import { servesKubernetes } from '../members/client/client.ts';
import type { TlsCredentials } from '../members/client/pages.ts';
import { isReachable, surveyTimeoutMs } from '../members/client/survey.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import type { Plan } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { command } from '../util/errors/hints.ts';
import { isAuthError, storeErrorHint } from '../util/errors/store-hints.ts';
import { authFindings } from './access.ts';
import {
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
  withHint,
} from './finding.ts';
import { flawFindings } from './flaws.ts';
import {
  endpointFindings,
  hashFindings,
  measureStatuses,
  membershipFindings,
  separateClusterFindings,
  statusFailureFinding,
  statusFindings,
  uncontactedMemberFindings,
} from './members.ts';
import { diskFindings, hasRoom, missingMetricFindings, quotaFindings, scrapeMetrics } from './metrics.ts';

/** Leaves time for the other requests after a member has not responded. */
const timeoutMs = surveyTimeoutMs + 2_000;
/** Users and roles are read one by one, and on etcd each read goes through Raft. */
const accessTimeoutMs = 60_000;

export type DoctorContext = Pick<Session, 'dir' | 'dirState' | 'now' | 'signal'>;

export type OfAccess = (client: EtcdClient, signal: AbortSignal, isAuthEnabled: boolean) => Promise<DoctorFinding[]>;

function proxyFindings({ endpoints }: EtcdClient): DoctorFinding[] {
  const proxy = findEtcdctlProxy(endpoints, process.env);
  return proxy === undefined ? [] : [doctorInfoFinding('proxy-differs', 'this shell', proxy.what, proxy.hint)];
}

export async function examineLive(
  client: EtcdClient,
  tls: TlsCredentials,
  plan: Plan | undefined,
  around: DoctorContext,
  ofAccess: OfAccess,
): Promise<DoctorFinding[]> {
  const { seen, found } = await withTimeout(timeoutMs, around.signal, async (late) => {
    const { responses: seen, failures } = await measureStatuses(client, late);
    around.signal.throwIfAborted();
    // For members of a plan the TLS checks report this.
    const failed = plan === undefined ? failures.map(statusFailureFinding) : [];
    const versions = seen.map(({ status }) => status.version);
    const found = [
      ...failed,
      ...failures.map(({ endpoint }) =>
        doctorSkippedFinding(endpoint, 'status, data and metrics', 'the status request failed'),
      ),
      // For the members of a plan, `compareVersions` reports that.
      ...statusFindings(seen).filter(({ code }) => plan?.cluster.engine !== 'etcd' || code !== 'versions-differ'),
      ...proxyFindings(client),
      ...(plan === undefined ? endpointFindings(seen) : []),
      ...(plan?.cluster.engine === 'etcd' ? flawFindings(versions, around.now()) : []),
    ];
    // Further requests would fail for the same reason.
    if (failed.filter(({ severity }) => severity === 'error').length === client.endpoints.length) {
      const why = failures.some(isReachable) ? 'the status request failed' : 'no connection';
      return {
        seen,
        found: [...found, doctorSkippedFinding('the cluster', 'members, users and roles', why)],
      };
    }
    const members = asFarAsAllowed(around.signal, late, async () => {
      const usesTls = tls.ca !== undefined || tls.cert !== undefined;
      const serializable = seen.some(({ status }) => status.leader === 0n);
      const listed = await client.memberList({ signal: late, serializable });
      return [
        ...membershipFindings(
          listed,
          seen,
          plan,
          usesTls,
          client.endpoints.length,
          failures.filter(isReachable).length,
        ),
        ...uncontactedMemberFindings(listed, seen, client.endpoints),
      ];
    });
    const access = asFarAsAllowed(around.signal, late, async () => {
      const { enabled } = await client.auth.status({ signal: late });
      const isKubernetes = !enabled && (await servesKubernetes(client, late));
      const found = await withTimeout(accessTimeoutMs, around.signal, (later) =>
        asFarAsAllowed(around.signal, later, () => ofAccess(client, later, enabled), accessTimeoutMs),
      );
      return [...authFindings(enabled, plan, isKubernetes), ...found];
    });
    return { seen, found: [...found, ...(await Promise.all([members, access])).flat()] };
  });
  const isSplit = separateClusterFindings(seen).length > 0;
  const hashes = isSplit
    ? [doctorSkippedFinding('the cluster', 'comparison of the data', 'the members are in different clusters')]
    : await hashFindings(client, seen, around.signal);
  const scraped = await mapConcurrent(seen, async (member) => ({
    member,
    metrics: await scrapeMetrics(member.endpoint, tls, around.signal),
  }));
  const figures = scraped.flatMap(({ member, metrics }) =>
    metrics === undefined
      ? [withoutMetrics(member.endpoint)]
      : [
          ...diskFindings(member.endpoint, metrics),
          ...quotaFindings(member, metrics),
          ...missingMetricFindings(member.endpoint, metrics),
        ],
  );
  const all = [...found, ...hashes, ...figures];
  if (plan !== undefined) return all.map((each) => withStartHint(each, plan));
  const allHaveRoom =
    seen.length === client.endpoints.length && scraped.every(({ member, metrics }) => hasRoom(member, metrics));
  const isOnlyFull = seen.every(({ status }) => status.alarms.every(({ kind }) => kind === 'NOSPACE'));
  return allHaveRoom && isOnlyFull ? all.map(withDisarmHint) : all;
}

const withDisarmHint = (found: DoctorFinding): DoctorFinding =>
  found.code === 'alarm-raised'
    ? withHint(found, 'there is room again, but the alarm stays until it is cleared: etcdctl alarm disarm')
    : found;

const withStartHint = (found: DoctorFinding, plan: Plan): DoctorFinding =>
  found.code === 'no-quorum'
    ? { ...found, hint: `start the others: ${runtimeFor(plan).texts.start}; if they are lost: ${command('recover')}` }
    : found;

const withoutMetrics = (endpoint: string): DoctorFinding =>
  doctorInfoFinding('figures-unread', endpoint, 'metrics are not available', `check ${endpoint}/metrics`);

/**
 * Reports a request that the cluster rejects, so that other checks continue.
 * @param late - aborted at the timeout
 */
async function asFarAsAllowed(
  signal: AbortSignal,
  late: AbortSignal,
  look: () => Promise<DoctorFinding[]>,
  limitMs = timeoutMs,
): Promise<DoctorFinding[]> {
  try {
    return await look();
  } catch (cause) {
    signal.throwIfAborted();
    if (!(cause instanceof ClusterError)) throw cause;
    if (isAuthError(cause))
      return [doctorWarningFinding('not-let-in', 'the cluster', cause.message, storeErrorHint(cause))];
    const what = late.aborted ? `no response within ${limitMs / 1000} s` : cause.message;
    const hint = storeErrorHint(cause) ?? command('status');
    const code = hasServerResponded(cause) ? 'store-unreadable' : 'store-unreachable';
    return [doctorErrorFinding(code, 'the cluster', what, hint)];
  }
}
