import { join } from 'node:path';
import { ClusterError, type EtcdClient, withTimeout } from '#cluster';
import {
  type ClientFilePaths,
  inspectCertificate,
  type LedgerLookup,
  PkiError,
  parseCertificate,
  pathExists,
} from '#pki';
import { observeAccess } from '../access/dir-site.js';
import { readAccess } from '../access/live.js';
import { importCaHint, needsCaImport } from '../artifacts/missing-ca.js';
import { verifyDir, withOptionalLedger } from '../certificates/verify/dir.js';
import { memberTlsEndpoints, parseEndpoints, verifyServedCertificates } from '../certificates/verify/endpoints.js';
import { endpointText } from '../certificates/verify/live.js';
import type { VerificationResult } from '../certificates/verify/verify.js';
import { servesKubernetes, withRootClient } from '../client/client.js';
import type { TlsCredentials } from '../client/pages.js';
import { rootTls } from '../client/versions.js';
import { engineFor } from '../engine/engines.js';
import { WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import type { SkippedCheck } from '../errors/skipped.js';
import { isAuthError, storeErrorHint } from '../errors/store-hints.js';
import { type Plan, peerEndpoint, rootUserAndRole } from '../plan/plan.js';
import { isStopped, runtimeFor } from '../runtime/runtimes.js';
import { mapConcurrent } from '../util/concurrent.js';
import { quoteIfNeeded } from '../util/format.js';
import { withDirLedger } from '../workspace/authority.js';
import { kitFiles, pkiFolder } from '../workspace/layout.js';
import type { Session } from '../workspace/session.js';
import { accessDriftFindings, authFindings, missingUserFindings, userCertificateFindings } from './access.js';
import { caFileFindings } from './ca-file.js';
import { isFailedRequest, isOfOtherCa, withOneErrorPerCause } from './connection.js';
import { validityFindings } from './expiry.js';
import {
  checkDiskSpace,
  futureBackupFindings,
  portFindings,
  staleCaFindings,
  systemdUnitFindings,
  upkeepFindings,
  withIgnoredModes,
  writablePathFindings,
} from './files.js';
import {
  type DoctorFinding,
  dedupeAndSortFindings,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
  toDoctorFindings,
  withHint,
} from './finding.js';
import { gatewayFindings } from './gateway.js';
import { caKeyTypeFindings } from './key-type.js';
import type { MemberStatusResponse } from './members.js';
import {
  hashFindings,
  measureStatuses,
  membershipFindings,
  separateClusterFindings,
  statusFailureFinding,
  statusFindings,
  uncontactedMemberFindings,
} from './members.js';
import { diskFindings, hasRoom, missingMetricFindings, quotaFindings, scrapeMetrics } from './metrics.js';
import { withIntendedRevocations } from './revoked.js';
import { servedFindings } from './served.js';
import { unneededCertificateFindings } from './unneeded.js';

const timeoutMs = 4_000;
/** Users and roles are read one by one, and on etcd each read goes through Raft. */
const accessTimeoutMs = 60_000;

type DoctorContext = Pick<Session, 'dir' | 'now' | 'signal'>;

/** A cluster without a plan in DIR. */
interface Foreign {
  readonly client: EtcdClient;
  readonly tls: TlsCredentials;
  /** The files from which `tls` was read. */
  readonly paths: ClientFilePaths;
  /** The user that the client signs in as, by password or by certificate. */
  readonly user?: string | undefined;
}

/** The slower checks of DIR's certificates, this machine, and the cluster if it runs. `findProblems` adds the others. */
export async function examineManagedCluster(plan: Plan, around: DoctorContext): Promise<readonly DoctorFinding[]> {
  const { dir, now } = around;
  if (await needsCaImport(plan, dir)) return examineWithoutCa(plan, around);
  if (!(await pathExists(join(dir, pkiFolder))))
    return [doctorSkippedFinding(dir, 'certificates, this machine and the members', 'it has no CA yet')];
  const found = await asFarAsReadable(() => inspectOwn(plan, around));
  const host = await Promise.all([
    portFindings(plan, dir),
    writablePathFindings(dir),
    checkDiskSpace(dir),
    systemdUnitFindings(plan, dir),
    staleCaFindings(plan, dir),
    caKeyTypeFindings(dir),
    validityFindings(plan, dir),
    unneededCertificateFindings(plan, dir, now()),
    upkeepFindings(plan, dir, now()),
    futureBackupFindings(plan, dir, now()),
    adoptedFindings(plan, dir),
  ]);
  return withIgnoredModes([...found, ...host.flat()], dir);
}

/** An adopted DIR has no files of its own yet. */
async function examineWithoutCa(plan: Plan, around: DoctorContext): Promise<readonly DoctorFinding[]> {
  const { dir, now } = around;
  const found = await Promise.all([
    asFarAsReadable(() => servedOf(plan, around, undefined)),
    asFarAsReadable(() =>
      examineOwn(plan, around, async (client, signal) =>
        accessDriftFindings(await observeAccess(client, plan, dir, signal)),
      ),
    ),
    writablePathFindings(dir),
    checkDiskSpace(dir),
    upkeepFindings(plan, dir, now()),
    futureBackupFindings(plan, dir, now()),
  ]);
  return [
    ...withIgnoredModes(found.flat(), dir),
    doctorInfoFinding('ca-not-imported', dir, 'it has no CA key', importCaHint()),
  ];
}

/** Checks certificates in DIR, those that members present, and the cluster if it runs. */
function inspectOwn(plan: Plan, around: DoctorContext): Promise<DoctorFinding[]> {
  const { dir, now } = around;
  const notes: DoctorFinding[] = [];
  const note = ({ why }: SkippedCheck): void => void notes.push(doctorInfoFinding('ledger-unread', dir, why));
  return withOptionalLedger(dir, note, async (register) => {
    const files = verifyDir(plan, register, { dir, now: now() });
    const obstacle = await findLiveObstacle(plan, dir);
    const down = obstacle !== undefined;
    if (down) notes.push(doctorSkippedFinding('the members', 'TLS, status and data', obstacle));
    const served = down ? [] : servedOf(plan, around, register);
    const ofAccess: OfAccess = (client, signal) =>
      asFarAsReadable(async () => {
        const facts = await observeAccess(client, plan, dir, signal);
        const ofCertificates = await withDirLedger({ dir }, (ledger) =>
          userCertificateFindings(facts.store, ledger, plan, now()),
        );
        return [...accessDriftFindings(facts), ...ofCertificates];
      });
    const live = down ? [] : examineOwn(plan, around, ofAccess);
    const [ofFiles, ofServed, ofLive] = await Promise.all([files, served, live]);
    const found = [...toDoctorFindings(ofFiles).map(markFixable), ...ofServed, ...ofLive, ...notes];
    return withIntendedRevocations(found, plan, dir, register);
  });
}

async function findLiveObstacle(plan: Plan, dir: string): Promise<string | undefined> {
  if (await isStopped(plan, dir)) return 'they are stopped';
  return (await pathExists(join(dir, kitFiles(rootUserAndRole).certificate))) ? undefined : 'root has no certificate';
}

/** Checks the certificates that members serve. Adopted members have certificates that are not in the plan. */
async function servedOf(
  plan: Plan,
  around: DoctorContext,
  register: LedgerLookup | undefined,
): Promise<DoctorFinding[]> {
  const { driver } = runtimeFor(plan);
  const foreign = await driver.foreignMembers(around.dir);
  const endpointsOf = (isForeign: boolean) =>
    memberTlsEndpoints({ ...plan, members: plan.members.filter(({ name }) => foreign.includes(name) === isForeign) });
  const [own, others] = await Promise.all([
    verifyServedCertificates(endpointsOf(false), { ...around, plan, register }),
    verifyServedCertificates(endpointsOf(true), { ...around, plan: undefined, register: undefined }),
  ]);
  const isPeerPort = (where: string): boolean =>
    plan.members.some((member) => endpointText(peerEndpoint(member)) === where);
  const results = [
    ...own,
    // The peer port of a single member is unused.
    ...others
      .filter(({ where }) => plan.members.length > 1 || !isPeerPort(where))
      .map((each) => (isPeerPort(each.where) ? withoutPeerChain(each) : each)),
  ];
  return servedFindings(results, plan.members, await driver.isManaged(around.dir));
}

/** Members may use a separate peer CA, as in k3s. */
function withoutPeerChain(result: VerificationResult): VerificationResult {
  const { where, findings, skipped = [] } = result;
  if (!findings.some(isOfOtherCa)) return result;
  return {
    ...result,
    findings: findings.filter((each) => !isOfOtherCa(each)),
    skipped: [...skipped, { where, check: 'its chain', why: 'DIR does not have the CA of the peers' }],
  };
}

async function adoptedFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const runtime = runtimeFor(plan);
  const waiting = runtime.layout.hasMemberFiles ? await runtime.driver.foreignMembers(dir) : [];
  return waiting.map((name) => doctorInfoFinding('member-adopted', name, 'still runs as it was set up by other means'));
}

/** Reports an error that prevents further checks as a problem. */
async function asFarAsReadable(look: () => Promise<DoctorFinding[]>): Promise<DoctorFinding[]> {
  try {
    return await look();
  } catch (cause) {
    if (!(cause instanceof PkiError || (cause instanceof WizardError && cause.code !== 'cancelled'))) throw cause;
    return [doctorErrorFinding('authority-unreadable', 'DIR', cause.message, cause.hint)];
  }
}

/** Marks problems that apply fixes: missing or wrong certificates, and file modes. */
const markFixable = (found: DoctorFinding): DoctorFinding =>
  found.code === 'key-exposed' || found.command?.[0] === 'apply' ? { ...found, fixedByApply: true } : found;

async function examineOwn(plan: Plan, around: DoctorContext, ofAccess: OfAccess): Promise<DoctorFinding[]> {
  const { dir } = around;
  return withRootClient(plan, dir, async (client) => examineLive(client, await rootTls(dir), plan, around, ofAccess));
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
  const unchecked = caPath === undefined ? withTls.map(notChecked) : [];
  const isTlsPort = (url: string): boolean =>
    ofLive.some(({ code, where }) => code === 'handshake-failed' && where === url);
  return dedupeAndSortFindings([
    ...plain.filter((url) => !isTlsPort(url)).map(withoutTls),
    ...unchecked,
    ...withOneErrorPerCause({ ofServers: toDoctorFindings(ofServed), ofClient, ofRequests: ofLive }).map(
      withoutPlanHint,
    ),
    ...ofGateways.flat(),
    ...(caPath === undefined ? [] : await caFileFindings(caPath)),
  ]);
}

/** The common name of a client certificate that is not root's. */
function applicationName(cert: string | undefined): string | undefined {
  const name = cert === undefined ? undefined : parseCertificate(cert, '--cert').commonName;
  return name === undefined || name === rootUserAndRole ? undefined : quoteIfNeeded(name);
}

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

type OfAccess = (client: EtcdClient, signal: AbortSignal, isAuthEnabled: boolean) => Promise<DoctorFinding[]>;

async function examineLive(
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
    const found = [
      ...failed,
      ...failures.map(({ endpoint }) =>
        doctorSkippedFinding(endpoint, 'status, data and metrics', 'the status request failed'),
      ),
      ...statusFindings(seen),
      ...(plan === undefined ? separateClusterFindings(seen) : versionFindings(plan, seen)),
    ];
    // Further requests would fail for the same reason.
    if (failed.filter(({ severity }) => severity === 'error').length === client.endpoints.length)
      return {
        seen,
        found: [...found, doctorSkippedFinding('the cluster', 'members, users and roles', 'no connection')],
      };
    const members = asFarAsAllowed(around.signal, late, async () => {
      const usesTls = tls.ca !== undefined || tls.cert !== undefined;
      const serializable = seen.some(({ status }) => status.leader === 0n);
      const listed = await client.memberList({ signal: late, serializable });
      return [
        ...membershipFindings(listed, seen, plan, usesTls, client.endpoints.length),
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
  const isSplit = found.some(({ code }) => code === 'members-diverged');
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
  return allHaveRoom ? all.map(withDisarmHint) : all;
}

const withDisarmHint = (found: DoctorFinding): DoctorFinding =>
  found.code === 'alarm-raised' && found.what.includes('NOSPACE')
    ? withHint(found, 'there is room again, but the alarm stays until it is cleared: etcdctl alarm disarm')
    : found;

const versionFindings = (plan: Plan, seen: readonly MemberStatusResponse[]): DoctorFinding[] =>
  [...new Set(seen.map(({ status }) => status.version))]
    .flatMap((version) => engineFor(plan).versionWarnings(version))
    .map(({ what, hint }) => doctorInfoFinding('version-flawed', 'the cluster', what, hint));

const withStartHint = (found: DoctorFinding, plan: Plan): DoctorFinding =>
  found.code === 'no-quorum'
    ? { ...found, hint: `start the others: ${runtimeFor(plan).texts.start}; if they are lost: ${command('recover')}` }
    : found;

const withoutMetrics = (endpoint: string): DoctorFinding =>
  doctorInfoFinding('figures-unread', endpoint, 'metrics are not available', `check ${endpoint}/metrics`);

/** Reports a request that the cluster rejects, so that other checks continue. @param late aborted at the timeout */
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
    return [doctorErrorFinding('store-unreachable', 'the cluster', what, hint)];
  }
}
