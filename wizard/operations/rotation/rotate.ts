import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, authorityState, pathExists, readCertificate } from '#pki';
import { type ApplyStep, applyArtifacts } from '../../artifacts/apply.js';
import { requirePeerDomainKept } from '../../artifacts/members.js';
import { requireCa } from '../../artifacts/missing-ca.js';
import { recordFoundCertificates } from '../../certificates/ca-history.js';
import { listCertificates, readCertificates, selectCertificatesByName } from '../../certificates/managed.js';
import { syncRevocationsBetweenCas } from '../../certificates/revoking.js';
import { forgetAdoptedCa } from '../../dir/adopted-ca.js';
import { unlockCa } from '../../dir/authority.js';
import { recordClusterAuthorities } from '../../dir/cluster-authorities.js';
import {
  droppedPkiFolder,
  interimPkiFolder,
  nextPkiFolder,
  oldPkiFolder,
  pkiFolder,
  requestedPkiFolder,
  retiredPkiFolder,
} from '../../dir/layout.js';
import { withLock } from '../../dir/lock.js';
import {
  clearServerCaMarkers,
  finishCaSwap,
  hasCaMarker,
  moveWithinDir,
  outgoingCaFolders,
  promoteNextCa,
  type RotationStage,
  readRotationStage,
  rotationReplacesKeys,
  serverCaFolder,
  trustedCaFolders,
  writeCaMarker,
} from '../../dir/rotation-stage.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { beginWork } from '../../errors/work.js';
import { resumeRestart } from '../../rollout/deliver.js';
import { isStopped } from '../../runtime/runtimes.js';
import type { Workspace } from '../../workspace.js';
import { requireKeyTypeSupport } from './key-type.js';
import { closeOldConnections, requirePeerDomainRolledOut, requireUniformState, waitForReload } from './members.js';
import { hasCa, type InstallNextCa, type NewAuthorityOptions, prepareNextCa } from './new-authority.js';
import { reissueAdHocCertificates, replacePasswordFiles, republishEndDates, setPasswords } from './new-keys.js';
import { admitsExactly, issueProbeCertificate, servesCertificatesFromCa } from './probe.js';
import { revokeReplacedCas } from './replaced-cas.js';
import { requireLoadableCa } from './trial.js';

interface RotationRequest extends Pick<NewAuthorityOptions, 'supplied' | 'newKeys' | 'confirmWarnings'> {
  /** Stop trusting the old CA. Ignored in the run that creates the new client kits, which users don't have yet. */
  readonly finish: boolean;
  /** Called before the first change that locks out clients with old kits. Reject to abort. */
  readonly confirmFinish: () => Promise<void>;
  /** Records in the ledgers what the portal has issued, and updates its records after its keys have changed. */
  readonly syncPortal: () => Promise<unknown>;
}

type RotateOptions = Workspace & RotationRequest;

/**
 * Replaces the CA. The first run makes members and client kits trust both CAs, and gives the kits certificates of the new one; members
 * keep theirs, so old kits still work. With `finish`, members switch to the new CA, and the old one is no longer trusted. Each stage is
 * verified on the running members before the next one begins. If the run is killed, the next one continues.
 *
 * @returns whether the rotation is complete
 * @throws WizardError `rotation` if members did not load new files, `busy`, `cancelled` · PkiError
 */
export const runCaRotation = (workspace: Workspace, request: RotationRequest): Promise<boolean> =>
  withLock(workspace.dir, workspace, () => takeStages({ ...workspace, ...request }));

/** What a run finds when it begins. */
interface Outset {
  readonly stage: RotationStage;
  /** Whether this run is the first to hear that the keys have leaked. */
  readonly isNewLeak: boolean;
  readonly hasLeaked: boolean;
}

async function takeStages(options: RotateOptions): Promise<boolean> {
  const { plan, dir, now, runtime, report, finish } = options;
  runtime.driver.requireOwnMembers('replace their CA');
  await requireCa(plan, dir);
  await requirePeerDomainKept(plan, dir);
  await finishCaSwap(dir);
  await resumeRestart(options);
  const outset = await readOutset(options);
  const whyNot = await findReasonNotToStart(options, outset);
  if (whyNot !== undefined) {
    report.say(whyNot);
    return true;
  }

  await requireReadyMembers(options, outset);
  const installNextCa = await prepareCaIfNeeded(options, outset);
  await unlockCa(options);
  beginWork();
  if (outset.stage === 'none') await recordFoundCertificates(plan, dir, now());
  if (outset.isNewLeak) await recordLeak(options);
  if (outset.stage === 'old-dropped') {
    await dropCa(options);
    if (!outset.hasLeaked) return true;
  }
  // Members cannot wait for --finish with certificates that no client accepts.
  if ((await invalidity(options, await serverCaFolder(dir))) !== undefined) await clearServerCaMarkers(dir);

  const kitsExist = (await readRotationStage(dir)) === 'leaves-replaced' && !outset.hasLeaked;
  if (!kitsExist) await introduceNextCa(options, installNextCa);
  const isOldValid = (await validOf(options, await outgoingCaFolders(dir))).length > 0;
  await replaceKits(options, isOldValid);
  const mayFinish = finish && kitsExist;
  if (isOldValid && !mayFinish) return false;

  if (isOldValid) await switchMembers(options);
  await stopTrustingOldCa(options);
  return true;
}

async function readOutset({ dir, newKeys }: RotateOptions): Promise<Outset> {
  const stage = await readRotationStage(dir);
  const isNewLeak = newKeys && !(await rotationReplacesKeys(dir));
  const hasLeaked = isNewLeak || (await hasCaMarker(dir, pkiFolder, 'leaked'));
  return { stage, isNewLeak, hasLeaked };
}

async function findReasonNotToStart(
  { dir, finish, supplied }: RotateOptions,
  { stage, hasLeaked }: Outset,
): Promise<string | undefined> {
  if (stage !== 'none') return undefined;
  if (finish && supplied === undefined && !(await rotationReplacesKeys(dir)))
    return `the CA is not being replaced; ${command('cert rotate-ca')} starts that`;
  if (!hasLeaked && supplied !== undefined && (await hasCa(dir, pkiFolder, supplied)))
    return `${supplied.certificates[0].commonName} is already the CA`;
  return undefined;
}

/**
 * A leak is recorded even while a member is stopped, so that no later run keeps the leaked keys.
 * @throws WizardError `rotation`
 */
async function requireReadyMembers(options: RotateOptions, { isNewLeak }: Outset): Promise<void> {
  const { plan, dir, runtime } = options;
  const why = await invalidity(options, pkiFolder);
  if (why === undefined && !isNewLeak) await requireUniformState(options);
  if (why !== undefined && !runtime.driver.restartsBlindly && !(await isStopped(plan, dir))) {
    const what = `the CA ${why}: it can only be replaced while all members are stopped`;
    throw new WizardError('rotation', what, { hint: `${command('down')}, then run the same command again` });
  }
}

/** @returns undefined if the rotation in progress keeps its new CA */
async function prepareCaIfNeeded(
  options: RotateOptions,
  { stage, isNewLeak, hasLeaked }: Outset,
): Promise<InstallNextCa | undefined> {
  const hasNextCa = stage === 'both-trusted';
  const needsCa = hasNextCa ? isNewLeak : stage === 'none' || hasLeaked;
  if (!needsCa) {
    await refuseOtherCa(options, hasNextCa ? nextPkiFolder : pkiFolder);
    return undefined;
  }
  await requireKeyTypeSupport(options);
  return prepareNextCa(options);
}

async function introduceNextCa(options: RotateOptions, install: InstallNextCa | undefined): Promise<void> {
  const lines = install === undefined ? [] : await installAndTest(options, install);
  for (const line of lines) options.report.say(line);
  await activateNext(options);
}

async function stopTrustingOldCa(options: RotateOptions): Promise<void> {
  // A higher list number lets deploy recognize a copy of DIR from before this step.
  await syncRevocationsBetweenCas({ ...options, now: options.now() }, true);
  await moveWithinDir(options.dir, oldPkiFolder, droppedPkiFolder);
  await dropCa(options);
  // The portal's records get the key that has replaced one of another type.
  await options.syncPortal();
}

/** A CA that fails the test is removed again. A requested one has its only key in DIR, so it is moved back. */
async function installAndTest(options: RotateOptions, install: InstallNextCa): Promise<readonly string[]> {
  const { dir, supplied } = options;
  const isRequested = supplied === undefined && (await pathExists(join(dir, requestedPkiFolder)));
  const lines = await install();
  try {
    await requireLoadableCa(options);
    return lines;
  } catch (error) {
    if (isRequested) await moveWithinDir(dir, nextPkiFolder, requestedPkiFolder);
    else await rm(join(dir, nextPkiFolder), { recursive: true });
    throw error;
  }
}

/** @param folder of the new CA of the rotation in progress */
async function refuseOtherCa({ dir, supplied }: RotateOptions, folder: string): Promise<void> {
  if (supplied === undefined || (await hasCa(dir, folder, supplied))) return;
  const hint = [
    { text: 'complete it first', command: ['cert', 'rotate-ca', '--finish'] },
    { text: 'or abandon it', command: ['cert', 'rotate-ca', '--cancel'] },
  ];
  throw new WizardError('rotation', 'a rotation to another CA is in progress', { hint });
}

/** Marks the signing CA as leaked. A new CA that already exists may be in the leaked copy of DIR, so it is replaced as well. */
async function recordLeak(options: RotateOptions): Promise<void> {
  const { dir } = options;
  if ((await readRotationStage(dir)) === 'both-trusted') await retire(dir, nextPkiFolder);
  await writeCaMarker(dir, pkiFolder, 'leaked');
}

/**
 * Why all certificates of a CA are rejected now: it or a parent CA has expired, or is not yet valid. Undefined if they
 * are accepted.
 */
export async function invalidity({ dir, now }: Workspace, folder: string): Promise<string | undefined> {
  const found = await authorityState(join(dir, folder));
  if (found.state !== 'whole') return undefined;
  const all = [found.certificate, ...found.issuers];
  if (all.some(({ notAfter }) => notAfter <= now())) return 'has expired';
  return all.some(({ notBefore }) => notBefore > now()) ? 'is not valid yet' : undefined;
}

async function validOf(options: Workspace, folders: readonly string[]): Promise<readonly string[]> {
  const reasons = await Promise.all(folders.map((folder) => invalidity(options, folder)));
  return folders.filter((_, position) => reasons[position] === undefined);
}

/** Makes the new CA the signing one, once all members trust it. An invalid CA is replaced at once, because no connection works. */
async function activateNext(options: RotateOptions): Promise<void> {
  const { plan, dir, report } = options;
  const why = await invalidity(options, pkiFolder);
  if (why === undefined) {
    await updateFiles(options);
    await untilAllTrusted(options);
    report.say('both CAs are trusted');
    await writeCaMarker(dir, await serverCaFolder(dir), 'signs-servers');
  } else report.say(`the old CA ${why}: replacing it in one step`);
  await options.syncPortal();
  await syncRevocationsBetweenCas({ ...options, now: options.now() }, true);
  // Before the CAs are swapped, so that a repeated command does not change passwords that users have received.
  if (await rotationReplacesKeys(dir)) await replacePasswordFiles(plan, dir);
  await promoteNextCa(dir);
}

/** Gives clients certificates of the new CA. @param reachable false if the old CA is invalid, so that members cannot be asked */
async function replaceKits(options: RotateOptions, reachable: boolean): Promise<void> {
  const { plan, dir, signal, report } = options;
  const newKeys = await rotationReplacesKeys(dir);
  await syncRevocationsBetweenCas({ ...options, now: options.now() }, false);
  const steps = await updateFiles(options);
  if (newKeys) await reissueAdHocCertificates(plan, options);
  const isRunning = reachable && !(await isStopped(plan, dir));
  if (isRunning) {
    await untilAllTrusted(options);
    if (newKeys) for (const line of await setPasswords(plan, dir, signal)) report.say(line);
  }
  await options.syncPortal();
  if (isRunning) await republishEndDates(plan, dir);
  const whose =
    (await serverCaFolder(dir)) === pkiFolder ? 'all certificates of the plan' : 'the client certificates of the plan';
  report.say(`the new CA has signed ${whose}${replacedText(steps)}`);
}

/** Gives members certificates of the new CA. From then on, clients that do not trust it cannot connect. */
async function switchMembers(options: RotateOptions): Promise<void> {
  const { plan, dir, now, signal, report } = options;
  const isRunning = !(await isStopped(plan, dir));
  if (isRunning) await refuseRevokedMembers(options);
  if (isRunning) await requirePeerDomainRolledOut(options);
  await options.confirmFinish();
  await clearServerCaMarkers(dir);
  const steps = await updateFiles(options);
  if (isRunning) {
    const { pem } = await readCertificate(join(dir, pkiFolder, authorityFiles.certificate));
    const probe = await issueProbeCertificate(options, pkiFolder, now());
    await waitForReload(options, 'switch', (member) => servesCertificatesFromCa(member, pem, probe, signal));
  }
  report.say(`the members have certificates of the new CA${replacedText(steps)}`);
}

/** A rotation does not replace revoked certificates, so such a member would never switch. */
async function refuseRevokedMembers({ plan, dir, now }: RotateOptions): Promise<void> {
  const names = plan.members.flatMap(({ name }) => [`${name}/server`, `${name}/peer`]);
  const held = await readCertificates(selectCertificatesByName(await listCertificates(plan, dir), names), dir, now());
  const revoked = held.filter(({ standing }) => standing === 'revoked').map(({ name }) => name);
  if (revoked.length === 0) return;
  const hint = `${command('cert renew', ...revoked, '--new-key')}, then run the same command again`;
  throw new WizardError('rotation', `these certificates of members are revoked: ${revoked.join(', ')}`, { hint });
}

/** Makes members and kits stop trusting the CA in pki-dropped, and retires it. */
export async function dropCa(options: Workspace): Promise<void> {
  const { plan, dir, now, signal, report } = options;
  const interim = (await pathExists(join(dir, interimPkiFolder))) ? [interimPkiFolder] : [];
  const revoked = await revokeReplacedCas(options);
  const isCancelled = await hasCaMarker(dir, droppedPkiFolder, 'cancelled');
  if (!isCancelled) await forgetAdoptedCa(dir);
  await updateFiles(options);
  const dropped = await validOf(options, [droppedPkiFolder, ...interim]);
  if (dropped.length > 0 && !(await isStopped(plan, dir))) {
    const current = await probesOf(options, [pkiFolder], now());
    const old = await probesOf(options, dropped, now());
    await waitForReload(options, isCancelled ? 'cancel' : 'drop', (member) =>
      admitsExactly(options, member, current, old),
    );
    if (revoked.includes(droppedPkiFolder)) await closeOldConnections(options);
    // Until now, the holder of the leaked keys could have changed the passwords.
    if (await rotationReplacesKeys(dir)) for (const line of await setPasswords(plan, dir, signal)) report.say(line);
  }
  for (const folder of interim) await retire(dir, folder);
  const which = isCancelled ? 'new' : 'old';
  const retired = await retire(dir, droppedPkiFolder);
  report.say(`the ${which} CA is no longer trusted; it was moved to ${retired}, where you can delete its key`);
  if (revoked.includes(droppedPkiFolder))
    report.say(
      `ask the root's owner to revoke the ${which} CA: members reject it, but clients and other systems that trust the root do not`,
    );
}

/** @returns its new folder */
async function retire(dir: string, folder: string): Promise<string> {
  const found = await authorityState(join(dir, folder));
  const { serial = 'unknown', fingerprint = serial } = found.state === 'whole' ? found.certificate : {};
  // The serial numbers of other tools' CAs may begin alike.
  const retired = retiredPkiFolder((await pathExists(join(dir, retiredPkiFolder(serial)))) ? fingerprint : serial);
  await recordClusterAuthorities(dir);
  await moveWithinDir(dir, folder, retired);
  return retired;
}

async function updateFiles({ plan, dir, now, passphrases, signal, report }: Workspace): Promise<readonly ApplyStep[]> {
  const progress = (done: number, all: number): void => report.progress(`[${done}/${all}] files`);
  return applyArtifacts({ plan, dir, now, passphrases, signal, say: report.say, progress, keepUserFiles: true });
}

function replacedText(steps: readonly ApplyStep[]): string {
  const { length } = steps.filter(({ artifact: { kind } }) => kind === 'key-pair' || kind === 'certificate');
  return length > 0 ? ` (${length} replaced)` : '';
}

/** Sequential, so that the passphrase is asked for once. */
async function probesOf(options: Workspace, folders: readonly string[], now: Date) {
  const probes = [];
  for (const folder of folders) probes.push(await issueProbeCertificate(options, folder, now));
  return probes;
}

/** Waits until every member accepts client certificates of every trusted CA. */
async function untilAllTrusted(options: RotateOptions): Promise<void> {
  const { plan, dir, now } = options;
  if (await isStopped(plan, dir)) return;
  const probes = await probesOf(options, await validOf(options, await trustedCaFolders(dir)), now());
  await waitForReload(options, 'trust', (member) => admitsExactly(options, member, probes));
}
