// Checks a cluster that has no plan in DIR.

import type { EtcdClient } from '#cluster';
import { type ClientFilePaths, inspectCertificate, parseCertificate, readCertificates } from '#pki';
import { readAccess } from '../access/live.ts';
import { parseEndpoints, verifyServedCertificates } from '../certificates/verify/endpoints.ts';
import type { TlsCredentials } from '../members/client/pages.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { missingUserFindings } from './access.ts';
import { caFileFindings } from './ca-file.ts';
import { isFailedRequest, isOfOtherCa, withOneErrorPerCause } from './connection.ts';
import {
  type DoctorFinding,
  dedupeAndSortFindings,
  doctorErrorFinding,
  doctorInfoFinding,
  toDoctorFindings,
  withHint,
} from './finding.ts';
import { gatewayFindings } from './gateway.ts';
import { type DoctorContext, examineLive } from './live.ts';
import { sharedRootFindings } from './shared-root.ts';

interface Foreign {
  readonly client: EtcdClient;
  readonly tls: TlsCredentials;
  /** The files from which `tls` was read. */
  readonly paths: ClientFilePaths;
  /** The user that the client signs in as, by password or by certificate. */
  readonly user?: string | undefined;
}

/** Checks any cluster with etcd's v3 API. */
export async function examineUnmanagedCluster(
  { client, tls, paths, user }: Foreign,
  around: DoctorContext,
): Promise<readonly DoctorFinding[]> {
  const { cert, key } = tls;
  const caPath = paths.ca;
  const withTls = client.endpoints.filter((url) => url.startsWith('https:'));
  const plain = client.endpoints.filter((url) => !withTls.includes(url));
  const served =
    caPath === undefined || withTls.length === 0
      ? []
      : verifyServedCertificates(parseEndpoints(withTls.join(',')), {
          ...around,
          plan: undefined,
          register: undefined,
          ca: caPath,
          credentials: cert === undefined || key === undefined ? undefined : { cert, key },
        });
  const live = examineLive(client, tls, undefined, around, async (root, signal, isAuthEnabled) => {
    const missing = isAuthEnabled && user ? await missingUserFindings(root, user, signal) : [];
    // Reports a client that may not read users and roles.
    if (missing.length === 0) await readAccess(root, signal);
    return missing;
  });
  const [ofServed, ofLive, ofClient] = await Promise.all([served, live, clientFindings(paths, around.now())]);
  // Afterwards, so that these handshakes don't delay the status requests, whose time is limited.
  const connected = withTls.filter((url) => !ofLive.some((each) => each.where === url && isFailedRequest(each)));
  const ofGateways = await mapConcurrent(connected, (url) =>
    gatewayFindings(url, tls, applicationName(cert), around.signal),
  );
  const known = caPath === undefined ? [] : await readCertificates(caPath).catch(() => []);
  const ofTrust = await mapConcurrent(connected.flatMap(parseEndpoints), (endpoint) =>
    sharedRootFindings(endpoint, { known }, around.signal),
  );
  const unchecked = caPath === undefined ? withTls.map(notChecked) : [];
  const isTlsPort = (url: string): boolean =>
    ofLive.some(({ code, where }) => code === 'handshake-failed' && where === url);
  return dedupeAndSortFindings([
    ...plain.filter((url) => !isTlsPort(url)).map(withoutTls),
    ...unchecked,
    ...withOneErrorPerCause({
      ofServers: toDoctorFindings(ofServed).map(withCacertHint),
      ofClient,
      ofRequests: ofLive,
    }).map(withoutPlanHint),
    ...ofGateways.flat(),
    ...ofTrust.flat(),
    ...(caPath === undefined ? [] : await caFileFindings(caPath)),
  ]);
}

/** The common name of a client certificate that is not root's. */
function applicationName(cert: string | undefined): string | undefined {
  const name = cert === undefined ? undefined : parseCertificate(cert, '--cert').commonName;
  return name === undefined || name === rootUserAndRole ? undefined : quoteIfNeeded(name);
}

/** If the given CA has not signed a server's certificate, the option is more likely wrong than the server. */
const withCacertHint = (found: DoctorFinding): DoctorFinding =>
  isOfOtherCa(found) ? withHint(found, `check that --cacert names the CA of this cluster; ${found.hint}`) : found;

/** `quorate status` needs a plan. Without one, the cause is in the member's own files. */
function withoutPlanHint(found: DoctorFinding): DoctorFinding {
  const checkFiles = "run quorate doctor UNIT-FILE on the member's host";
  if (found.code === 'no-leader') return withHint(found, 'start the members that are down');
  if (found.code !== 'unreachable') return found;
  return /no (response|connection) within/.test(found.what)
    ? withHint(
        found,
        `etcd responds only once it has joined a quorum: start the other members, and check the firewall; ${checkFiles}`,
      )
    : withHint(found, `check that the member is running and that no firewall blocks the port; ${checkFiles}`);
}

/** Checks the client certificate, which may be the reason why members reject the connection. */
async function clientFindings({ certificate, key, ca }: ClientFilePaths, now: Date): Promise<DoctorFinding[]> {
  if (certificate === undefined) return [];
  const findings = await inspectCertificate({ certificate, key, ca, use: 'client', now });
  const skipped = ca === undefined ? [{ where: certificate, check: 'its chain', why: 'no --cacert' }] : [];
  return toDoctorFindings([{ title: 'your client certificate', where: certificate, findings, skipped }]);
}

const notChecked = (endpoint: string): DoctorFinding =>
  doctorInfoFinding('certificates-unseen', endpoint, 'no CA certificate was given');

const withoutTls = (endpoint: string): DoctorFinding =>
  doctorErrorFinding('without-tls', endpoint, 'connection without TLS');
