// Checks the cluster of DIR's plan.

import { join } from 'node:path';
import { authorityFiles, type LedgerLookup, PkiError, pathExists, readCertificates } from '#pki';
import { observeAccess } from '../access/dir-site.ts';
import { importCaHint, needsCaImport } from '../artifacts/missing-ca.ts';
import { verifyDir } from '../certificates/verify/dir.ts';
import { memberTlsEndpoints, verifyServedCertificates } from '../certificates/verify/endpoints.ts';
import { endpointText } from '../certificates/verify/live.ts';
import type { VerificationResult } from '../certificates/verify/verify.ts';
import { adminFiles } from '../dir/admin-files.ts';
import { withDirLedger, withOptionalLedger } from '../dir/authority.ts';
import { kitFiles, pkiFolder } from '../dir/layout.ts';
import { listedCas, memberTrustOf } from '../dir/trusted-cas.ts';
import { withRootClient } from '../members/client/client.ts';
import { rootTls } from '../members/client/versions.ts';
import { isStopped } from '../members/runtime/runtimes.ts';
import type { Workspace } from '../members/workspace.ts';
import { peerEndpoint, rootUserAndRole } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { SkippedCheck } from '../util/errors/skipped.ts';
import { accessDriftFindings, userCertificateFindings } from './access.ts';
import { unusablePrefixFindings } from './applications.ts';
import { isOfOtherCa } from './connection.ts';
import { validityFindings } from './expiry.ts';
import {
  checkDiskSpace,
  futureBackupFindings,
  portFindings,
  staleCaFindings,
  systemdUnitFindings,
  upkeepFindings,
  withIgnoredModes,
  writablePathFindings,
} from './files.ts';
import {
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  toDoctorFindings,
} from './finding.ts';
import { exposedGatewayFindings } from './gateway.ts';
import { keyTypeFindings } from './key-type.ts';
import { examineLive, type OfAccess } from './live.ts';
import { withIntendedRevocations } from './revoked.ts';
import { servedFindings } from './served.ts';
import { sharedRootFindings } from './shared-root.ts';
import { unneededCertificateFindings } from './unneeded.ts';

/**
 * The slower checks of DIR's certificates, this machine, and the cluster if it runs. `findProblems` adds the others.
 */
export async function examineManagedCluster(workspace: Workspace): Promise<readonly DoctorFinding[]> {
  const { plan, dir, dirState, runtime } = workspace;
  if (await needsCaImport(plan, dirState)) return examineWithoutCa(workspace);
  if (!(await pathExists(join(dir, pkiFolder))))
    return [doctorSkippedFinding(dir, 'certificates, this machine and the members', 'it has no CA yet')];
  const found = await asFarAsReadable(() => inspectOwn(workspace));
  const host = await Promise.all([
    (await runtime.driver.manager(dirState)) === 'adopted-local' ? [] : portFindings(workspace),
    writablePathFindings(dir),
    checkDiskSpace(dir),
    systemdUnitFindings(workspace),
    staleCaFindings(workspace),
    asFarAsReadable(() => keyTypeFindings(workspace)),
    validityFindings(workspace),
    unneededCertificateFindings(workspace),
    upkeepFindings(workspace),
    futureBackupFindings(workspace),
    adoptedFindings(workspace),
  ]);
  return withIgnoredModes([...found, ...host.flat()], dir);
}

/** An adopted DIR has no files of its own yet. */
async function examineWithoutCa(workspace: Workspace): Promise<readonly DoctorFinding[]> {
  const { dir } = workspace;
  const found = await Promise.all([
    asFarAsReadable(() => servedOf(workspace, undefined)),
    asFarAsReadable(() =>
      examineOwn(workspace, async (client, signal) =>
        accessDriftFindings(await observeAccess(client, { ...workspace, signal })),
      ),
    ),
    writablePathFindings(dir),
    checkDiskSpace(dir),
    upkeepFindings(workspace),
    futureBackupFindings(workspace),
  ]);
  return [
    ...withIgnoredModes(found.flat(), dir),
    doctorInfoFinding('ca-not-imported', dir, 'it has no CA key', importCaHint()),
  ];
}

/** Checks certificates in DIR, those that members present, and the cluster if it runs. */
function inspectOwn(workspace: Workspace): Promise<DoctorFinding[]> {
  const { plan, dir, dirState, now } = workspace;
  const notes: DoctorFinding[] = [];
  const note = ({ why }: SkippedCheck): void => void notes.push(doctorInfoFinding('ledger-unread', dir, why));
  return withOptionalLedger(dir, note, async (register) => {
    const files = verifyDir(plan, register, { dir, dirState, now: now() });
    const obstacle = await findLiveObstacle(workspace);
    const down = obstacle !== undefined;
    if (down) notes.push(doctorSkippedFinding('the members', 'TLS, status and data', obstacle));
    const served = down ? [] : servedOf(workspace, register);
    const ofAccess: OfAccess = (client, signal) =>
      asFarAsReadable(async () => {
        const facts = await observeAccess(client, { ...workspace, signal });
        const ofCertificates = await withDirLedger({ dir }, (ledger) =>
          userCertificateFindings(facts.store, ledger, plan, now()),
        );
        return [
          ...accessDriftFindings(facts),
          ...ofCertificates,
          ...(await unusablePrefixFindings(facts.store, workspace)),
          ...(await exposedGatewayFindings(workspace)),
        ];
      });
    const live = down ? [] : examineOwn(workspace, ofAccess);
    const [ofFiles, ofServed, ofLive] = await Promise.all([files, served, live]);
    const found = [...toDoctorFindings(ofFiles).map(markFixable), ...ofServed, ...ofLive, ...notes];
    return register === undefined ? found : withIntendedRevocations(found, workspace);
  });
}

async function findLiveObstacle({ plan, dir, dirState, runtime }: Workspace): Promise<string | undefined> {
  if ((await isStopped(plan, dirState)) && (await runtime.driver.manager(dirState)) !== 'adopted-local')
    return 'they are stopped';
  return (await pathExists(join(dir, kitFiles(rootUserAndRole).certificate))) ? undefined : 'root has no certificate';
}

/** Checks the certificates that members serve. Adopted members have certificates that are not in the plan. */
async function servedOf(workspace: Workspace, register: LedgerLookup | undefined): Promise<DoctorFinding[]> {
  const { plan, dirState } = workspace;
  const { driver } = workspace.runtime;
  const foreign = await driver.foreignMembers(dirState);
  const endpointsOf = (isForeign: boolean) =>
    memberTlsEndpoints({ ...plan, members: plan.members.filter(({ name }) => foreign.includes(name) === isForeign) });
  const [own, others] = await Promise.all([
    verifyServedCertificates(endpointsOf(false), { ...workspace, register }),
    verifyServedCertificates(endpointsOf(true), { ...workspace, plan: undefined, register: undefined }),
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
  return [
    ...servedFindings(results, plan.members, (await driver.manager(dirState)) !== 'user'),
    ...(await foreignTrustFindings(workspace, foreign)),
  ];
}

/** The other members trust what their files in DIR say, and those are compared with the plan. */
async function foreignTrustFindings(
  { plan, dir, signal }: Workspace,
  names: readonly string[],
): Promise<DoctorFinding[]> {
  if (names.length === 0) return [];
  const files = [join(pkiFolder, authorityFiles.certificate), (await adminFiles(dir)).ca];
  const known = (await mapConcurrent(files, (file) => readCertificates(join(dir, file)).catch(() => []))).flat();
  const cas = { known, listed: listedCas(memberTrustOf(plan)) };
  const members = plan.members.filter(({ name }) => names.includes(name));
  const found = await mapConcurrent(members, ({ host, clientPort: port }) =>
    sharedRootFindings({ host, port }, cas, signal),
  );
  return found.flat();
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

async function adoptedFindings({ dir, dirState, runtime }: Workspace): Promise<DoctorFinding[]> {
  const waiting = runtime.layout.hasMemberFiles ? await runtime.driver.foreignMembers(dirState) : [];
  const hint =
    (await runtime.driver.manager(dirState)) === 'adopted-local' ? runtime.texts.adoption(dir).join('; ') : undefined;
  return waiting.map((name) =>
    doctorInfoFinding('member-adopted', name, 'still runs as it was set up by other means', hint),
  );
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

async function examineOwn(workspace: Workspace, ofAccess: OfAccess): Promise<DoctorFinding[]> {
  const { plan, dir, dirState } = workspace;
  return withRootClient(plan, dirState, async (client) =>
    examineLive(client, await rootTls(dir), plan, workspace, ofAccess),
  );
}
