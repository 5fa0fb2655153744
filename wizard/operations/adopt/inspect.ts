import type { EtcdClient, MemberInfo } from '#cluster';
import { parseServedChain } from '#pki';
import { readAccess } from '../../access/live.ts';
import { parseEndpoints } from '../../certificates/verify/endpoints.ts';
import { endpointText } from '../../certificates/verify/live.ts';
import { type DoctorFinding, doctorErrorFinding } from '../../doctor/finding.ts';
import { scrapeMetrics } from '../../doctor/metrics.ts';
import { type Endpoint, type HealthResponse, requestHealth, tlsHandshake } from '../../members/client/handshake.ts';
import type { TlsCredentials } from '../../members/client/pages.ts';
import { hostOfUrl, httpsPortOf, httpsUrl, isLoopback, isUnspecified } from '../../plan/address.ts';
import type { EngineName } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { RunningCluster, RunningMember } from './adopted-plan.ts';

// Inspects an existing cluster without changing it.

export async function inspectRunningCluster(
  client: EtcdClient,
  tls: TlsCredentials,
  signal: AbortSignal,
): Promise<Omit<RunningCluster, 'name'>> {
  const [members, access, engine] = await Promise.all([
    inspectRunningMembers(client, signal),
    readAccess(client, signal),
    engineOf(client, tls, signal),
  ]);
  return { engine, members, access };
}

export async function inspectRunningMembers(
  client: EtcdClient,
  signal: AbortSignal,
): Promise<readonly RunningMember[]> {
  const members = await client.memberList({ signal, serializable: true });
  // A member that never started has no name and no client URLs.
  const started = members.filter(({ name }) => name !== '');
  return mapConcurrent(started, async (listed): Promise<RunningMember> => {
    const member = { ...listed, clientUrls: usableClientUrls(listed, started.length === 1 ? client.endpoints : []) };
    const [endpoint] = secured(member.clientUrls);
    if (endpoint === undefined) return { ...member, served: undefined };
    const { chain } = await tlsHandshake({ endpoint, signal });
    const ders = chain.map(({ raw }) => raw);
    return { ...member, served: ders.length === 0 ? undefined : parseServedChain(ders, endpointText(endpoint))[0] };
  });
}

/**
 * Returns the client URLs at which a member can be reached. Tutorials often advertise 0.0.0.0, which is replaced by the
 * host of the peer URL, or leave localhost.
 * @param given - The endpoints at which the member has responded. Empty unless it is the only member.
 */
function usableClientUrls({ clientUrls, peerUrls }: MemberInfo, given: readonly string[]): readonly string[] {
  const hostOf = (url: string): string => hostOfUrl(new URL(url));
  const isRemote = (url: string): boolean => !isUnspecified(hostOf(url)) && !isLoopback(hostOf(url));
  const isSecure = (url: string): boolean => url.startsWith('https:');
  const secure = clientUrls.filter(isSecure);
  if (secure.some(isRemote)) return secure.filter(isRemote);
  const [peer] = peerUrls;
  const usable = given.some(isSecure) ? given.filter(isSecure) : secure;
  if (usable.length === 0 || peer === undefined) return clientUrls;
  return usable.map((url) => (isUnspecified(hostOf(url)) ? httpsUrl(hostOf(peer), httpsPortOf(new URL(url))) : url));
}

const secured = (urls: readonly string[]): readonly Endpoint[] =>
  urls.filter((url) => url.startsWith('https:')).flatMap(parseEndpoints);

/** Detects the engine: only the included store exports Quorate's own metrics. */
async function engineOf({ endpoints }: EtcdClient, tls: TlsCredentials, signal: AbortSignal): Promise<EngineName> {
  const [endpoint = ''] = endpoints;
  const figures = await scrapeMetrics(endpoint, tls, signal);
  return [...(figures?.keys() ?? [])].some((name) => name.startsWith('quorate_')) ? 'included' : 'etcd';
}

/** Reports members whose peer port accepts unauthenticated connections. */
export async function openPeerPortFindings(
  members: readonly RunningMember[],
  signal: AbortSignal,
): Promise<DoctorFinding[]> {
  const found = await mapConcurrent(members, async ({ peerUrls }) => {
    const [endpoint] = secured(peerUrls);
    const answer: HealthResponse | undefined =
      endpoint === undefined ? undefined : await requestHealth({ endpoint, signal });
    if (endpoint === undefined || answer?.error !== undefined) return [];
    const hint = 'start it with --peer-client-cert-auth and --peer-trusted-ca-file';
    return [doctorErrorFinding('peers-bare', endpointText(endpoint), 'accepts members without a certificate', hint)];
  });
  return found.flat();
}
