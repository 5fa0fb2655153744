import { join } from 'node:path';
import { ClusterError, type EtcdClient, within } from '#cluster';
import {
  authorityFiles,
  type ClientFilePaths,
  type Finding,
  inspectCertificate,
  isTaken,
  PkiError,
  type Register,
} from '#pki';
import { readAccess } from '../access/live.js';
import { importCaHint, waitsForCa } from '../artifacts/missing-ca.js';
import { parseEndpoints, planEndpoints, verifyServed } from '../certificates/verify/endpoints.js';
import { endpointText } from '../certificates/verify/live.js';
import type { Verified } from '../certificates/verify/verify.js';
import { verifyDir, withRegister } from '../certificates/verify/whole.js';
import { mapConcurrent } from '../concurrent.js';
import { engineFor } from '../engine/engines.js';
import { WizardError } from '../errors.js';
import { type Plan, root } from '../plan/plan.js';
import { isStopped, runtimeFor } from '../runtime/runtimes.js';
import type { Session } from '../session.js';
import { asRoot, servesKubernetes } from '../store/client.js';
import { requestStatuses } from '../store/maintenance.js';
import type { Tls } from '../store/pages.js';
import { rootTls } from '../store/versions.js';
import { hintOf, isOfAccess } from '../store-hints.js';
import { withLedgerOf } from '../workspace/authority.js';
import { kitFiles, pkiFolder } from '../workspace/layout.js';
import { authFindings, certificateFindings, planFindings } from './access.js';
import {
  authorityFindings,
  backupFindings,
  brokenFindings,
  checkDiskSpace,
  controlPlaneFindings,
  driftFindings,
  openFindings,
  pendingFindings,
  portFindings,
  unitFindings,
  upkeepFindings,
} from './files.js';
import { type DoctorFinding, error, fromVerified, note, sorted, warning } from './finding.js';
import { hostUpkeepFindings } from './host-upkeep.js';
import type { Seen } from './members.js';
import { hashFindings, membershipFindings, statusFindings, withoutStatus } from './members.js';
import { diskFindings, quotaFindings, scrape } from './metrics.js';

const timeoutMs = 4_000;

export interface Surroundings extends Pick<Session, 'dir' | 'now' | 'signal'> {
  /** ` --dir DIR` where it is needed. */
  readonly flag: string;
  readonly note: (text: string) => void;
}

/** A cluster without a plan in DIR. */
interface Foreign {
  readonly client: EtcdClient;
  readonly tls: Tls;
  /** The files that contained it. */
  readonly paths: ClientFilePaths;
}

/** Checks DIR, its certificates, this machine, and the cluster if it runs. @throws WizardError · PkiError if something can't be read */
export async function examinePlan(plan: Plan, around: Surroundings): Promise<readonly DoctorFinding[]> {
  const { dir, flag, now } = around;
  if (await waitsForCa(plan, dir)) return examineWithoutCa(plan, around);
  const begun = await isTaken(join(dir, pkiFolder));
  const drift = await asFarAsReadable(() => driftFindings(plan, dir, flag, now()));
  if (!begun) return sorted(drift);
  const found = await asFarAsReadable(() => inspectOwn(plan, around));
  const host = await Promise.all([
    portFindings(plan, dir),
    openFindings(dir),
    checkDiskSpace(dir),
    unitFindings(plan, dir),
    authorityFindings(plan, dir),
    upkeepFindings(plan, dir, flag, now()),
    backupFindings(plan, dir, now()),
    adoptedFindings(plan, dir),
    controlPlaneFindings(plan, dir, flag, now()),
    pendingFindings(plan, dir, flag),
  ]);
  const all = withoutEchoes([...drift, ...found, ...host.flat()], join(dir, pkiFolder, authorityFiles.certificate));
  return sorted(all).map((each) => onDir(each, flag));
}

/** An adopted DIR has no files of its own yet. */
async function examineWithoutCa(plan: Plan, around: Surroundings): Promise<readonly DoctorFinding[]> {
  const { dir, flag, now } = around;
  const found = await Promise.all([
    asFarAsReadable(async () => fromVerified(await servedOf(plan, around, undefined))),
    asFarAsReadable(() => examineOwn(plan, around, async (access) => planFindings(access, plan))),
    openFindings(dir),
    upkeepFindings(plan, dir, flag, now()),
    backupFindings(plan, dir, now()),
  ]);
  return sorted([...found.flat(), note('ca-not-imported', dir, 'it has no CA key', importCaHint(dir))]).map((each) =>
    onDir(each, flag),
  );
}

/** Completes a command that does not name DIR yet. */
const onDir = (found: DoctorFinding, flag: string): DoctorFinding =>
  found.hint !== undefined && /^quorate [^;,:]+$/.test(found.hint) && !found.hint.includes(' --dir ')
    ? { ...found, hint: `${found.hint}${flag}` }
    : found;

/** With a clock that is behind, the CA seems not yet valid. So does every other certificate, and no server can be verified. */
function withoutEchoes(found: readonly DoctorFinding[], ca: string): readonly DoctorFinding[] {
  const ofClock: readonly string[] = ['not-yet-valid', 'clock-differs', 'store-unreachable'];
  const cause = found.find(({ code, where }) => code === 'not-yet-valid' && where === ca);
  return cause === undefined ? found : found.filter((each) => each === cause || !ofClock.includes(each.code));
}

/** Checks certificates in DIR, those that members present, and the cluster if it runs. */
function inspectOwn(plan: Plan, around: Surroundings): Promise<DoctorFinding[]> {
  const { dir, flag, now } = around;
  return withRegister(dir, around.note, async (register) => {
    const files = verifyDir(plan, register, { dir, flag, now: now() });
    const down = (await isStopped(plan, dir)) || !(await isTaken(join(dir, kitFiles(root).certificate)));
    const served = down ? [] : servedOf(plan, around, register);
    const ofAccess: OfAccess = (access) =>
      withLedgerOf({ dir }, (ledger) => [
        ...planFindings(access, plan),
        ...certificateFindings(access, ledger, plan, now()),
      ]);
    const live = down ? examineStopped(plan, around) : examineOwn(plan, around, ofAccess);
    const [ofFiles, ofServed, ofLive] = await Promise.all([files, served, live]);
    return [...fromVerified(ofFiles).map(markFixable).map(renewTogether), ...fromVerified(ofServed), ...ofLive];
  });
}

/** Checks what members present. Those that were set up by other means have certificates that the plan does not know. */
async function servedOf(plan: Plan, around: Surroundings, register: Register | undefined): Promise<Verified[]> {
  const foreign = await runtimeFor(plan).foreignMembers(around.dir);
  const endpointsOf = (isForeign: boolean) =>
    planEndpoints({ ...plan, members: plan.members.filter(({ name }) => foreign.includes(name) === isForeign) });
  const [own, others] = await Promise.all([
    verifyServed(endpointsOf(false), { ...around, plan, register }),
    verifyServed(endpointsOf(true), { ...around, plan: undefined, register: undefined }),
  ]);
  // Members may have a CA of their own for each other, as in k3s.
  const isPeerPort = (where: string): boolean =>
    plan.members.some(({ host, peerPort: port }) => endpointText({ host, port }) === where);
  return [
    ...own,
    ...others.map((each) =>
      isPeerPort(each.where) ? { ...each, findings: each.findings.filter((finding) => !isOfOtherCa(finding)) } : each,
    ),
  ];
}

const isOfOtherCa = ({ code }: Finding): boolean => code === 'wrong-authority' || code === 'chain-incomplete';

async function adoptedFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const runtime = runtimeFor(plan);
  const waiting = runtime.hasMemberFiles ? await runtime.foreignMembers(dir) : [];
  return waiting.map((name) => note('member-adopted', name, 'still runs as it was set up by other means'));
}

const examineStopped = async (plan: Plan, { dir, flag }: Surroundings): Promise<DoctorFinding[]> => [
  note('store-unreachable', 'the cluster', 'no member is running', `quorate up${flag}`),
  ...(await brokenFindings(plan, dir)),
];

/** Reports an error that prevents further checks as a problem. */
async function asFarAsReadable(look: () => Promise<DoctorFinding[]>): Promise<DoctorFinding[]> {
  try {
    return await look();
  } catch (cause) {
    if (!(cause instanceof PkiError || (cause instanceof WizardError && cause.code !== 'cancelled'))) throw cause;
    return [error('authority-unreadable', 'DIR', cause.message, cause.hint)];
  }
}

/** Marks problems that apply fixes: missing or wrong certificates, and file modes. */
const markFixable = (found: DoctorFinding): DoctorFinding =>
  found.code === 'key-exposed' || found.hint?.startsWith('quorate apply') ? { ...found, fixedByApply: true } : found;

/** One command renews all certificates that are due. */
const renewTogether = (found: DoctorFinding): DoctorFinding =>
  ['expired', 'expires-soon'].includes(found.code) && found.hint?.startsWith('quorate cert renew ')
    ? { ...found, hint: 'quorate cert renew' }
    : found;

async function examineOwn(plan: Plan, around: Surroundings, ofAccess: OfAccess): Promise<DoctorFinding[]> {
  const { dir } = around;
  return asRoot(plan, dir, async (client) => {
    const tls = await rootTls(dir);
    const [live, upkeep] = await Promise.all([
      examineLive(client, tls, plan, around, ofAccess),
      hostUpkeepFindings(client, plan, around),
    ]);
    return [...live, ...upkeep];
  });
}

/** Checks any cluster with etcd's v3 API. */
export async function examineForeign(
  { client, tls, paths }: Foreign,
  around: Surroundings,
): Promise<readonly DoctorFinding[]> {
  const { cert, key } = tls;
  const caPath = paths.ca;
  const withTls = client.endpoints.filter((url) => url.startsWith('https:'));
  const plain = client.endpoints.filter((url) => !withTls.includes(url));
  const served =
    caPath === undefined || withTls.length === 0
      ? []
      : verifyServed(parseEndpoints(withTls.join(',')), {
          ...{ ...around, plan: undefined, register: undefined, ca: caPath },
          credentials: cert === undefined || key === undefined ? undefined : { cert, key },
        });
  const live = examineLive(client, tls, undefined, around, async () => []);
  const [ofServed, ofLive, ofClient] = await Promise.all([served, live, clientFindings(paths, around.now())]);
  const unchecked = caPath === undefined ? withTls.map(notChecked) : [];
  return sorted([...plain.map(withoutTls), ...unchecked, ...ofClient, ...fromVerified(ofServed), ...ofLive]);
}

/** Checks the client certificate, which may be the reason why members reject the connection. */
async function clientFindings({ certificate, key, ca }: ClientFilePaths, now: Date): Promise<DoctorFinding[]> {
  if (certificate === undefined || ca === undefined) return [];
  const findings = await inspectCertificate({ certificate, key, ca, use: 'client', now });
  // Members may trust another CA for clients than the one that signed their own certificates.
  const rated = findings.map((each) => (isOfOtherCa(each) ? { ...each, severity: 'warning' as const } : each));
  return fromVerified([{ title: 'your client certificate', where: certificate, findings: rated }]);
}

const notChecked = (endpoint: string): DoctorFinding =>
  note('certificates-unseen', endpoint, 'certificates were not checked');

const withoutTls = (endpoint: string): DoctorFinding => error('without-tls', endpoint, 'connection without TLS');

type OfAccess = (access: Awaited<ReturnType<typeof readAccess>>) => Promise<DoctorFinding[]>;

async function examineLive(
  client: EtcdClient,
  tls: Tls,
  plan: Plan | undefined,
  around: Surroundings,
  ofAccess: OfAccess,
): Promise<DoctorFinding[]> {
  const { seen, found } = await within(timeoutMs, around.signal, async (late) => {
    const { responses: seen, failures } = await requestStatuses(client, late);
    around.signal.throwIfAborted();
    // For members of a plan the TLS checks report this.
    const found = [
      ...(plan === undefined ? failures.map(withoutStatus) : []),
      ...statusFindings(seen),
      ...(plan === undefined ? [] : versionFindings(plan, seen)),
    ];
    const members = asFarAsAllowed(around.signal, late, async () => {
      const usesTls = tls.ca !== undefined || tls.cert !== undefined;
      const listed = await client.memberList({ signal: late });
      return membershipFindings(listed, seen, plan, usesTls, client.endpoints.length);
    });
    const access = asFarAsAllowed(around.signal, late, async () => {
      const { enabled } = await client.auth.status({ signal: late });
      const isKubernetes = !enabled && (await servesKubernetes(client, late));
      return [...authFindings(enabled, plan, isKubernetes), ...(await ofAccess(await readAccess(client, late)))];
    });
    return { seen, found: [...found, ...(await Promise.all([members, access])).flat()] };
  });
  const healthy = seen.flatMap(({ endpoint, status }) => (status.leader === 0n ? [] : [endpoint]));
  const broken = plan === undefined ? [] : await brokenFindings(plan, around.dir, healthy);
  const hashes = await hashFindings(client, seen, around.signal);
  const figures = await mapConcurrent(seen, async (each) => {
    const metrics = await scrape(each.endpoint, tls, around.signal);
    return metrics === undefined
      ? [withoutMetrics(each.endpoint)]
      : [...diskFindings(each.endpoint, metrics), ...quotaFindings(each, metrics)];
  });
  return [...found, ...broken, ...hashes, ...figures.flat()].map((each) =>
    plan === undefined ? each : withStartHint(each, plan),
  );
}

const versionFindings = (plan: Plan, seen: readonly Seen[]): DoctorFinding[] =>
  [...new Set(seen.map(({ status }) => status.version))]
    .flatMap((version) => engineFor(plan).versionWarnings(version))
    .map(({ what, hint }) => note('version-flawed', 'the cluster', what, hint));

const withStartHint = (found: DoctorFinding, plan: Plan): DoctorFinding =>
  found.code === 'no-quorum'
    ? { ...found, hint: `start the others: ${runtimeFor(plan).texts.start}; if they are lost: quorate recover` }
    : found;

const withoutMetrics = (endpoint: string): DoctorFinding =>
  note('figures-unread', endpoint, 'metrics are not available', `check ${endpoint}/metrics`);

/** Reports a request that the cluster rejects, so that other checks continue. @param late aborted at the timeout */
async function asFarAsAllowed(
  signal: AbortSignal,
  late: AbortSignal,
  look: () => Promise<DoctorFinding[]>,
): Promise<DoctorFinding[]> {
  try {
    return await look();
  } catch (cause) {
    signal.throwIfAborted();
    if (!(cause instanceof ClusterError)) throw cause;
    if (isOfAccess(cause)) return [warning('not-let-in', 'the cluster', cause.message, hintOf(cause))];
    const what = late.aborted ? `no response within ${timeoutMs / 1000} s` : cause.message;
    const hint = hintOf(cause) ?? 'quorate status';
    return [error('store-unreachable', 'the cluster', what, hint)];
  }
}
