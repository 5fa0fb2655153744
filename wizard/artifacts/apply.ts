import { dirname, join } from 'node:path';
import { isFolder, type LedgerLookup, removeStaleTempFiles } from '#pki';
import { checkNamelessCertificate } from '../access/probes/gateway-user.ts';
import { recordAdoptedMembers, recordIfNotAdopted } from '../dir/adoption.ts';
import { expectsAuth, recordAuth } from '../dir/auth-state.ts';
import { withDirLedgers, withOptionalLedger } from '../dir/authority.ts';
import { requireRevocationRecords } from '../dir/compromised-keys.ts';
import type { DirState } from '../dir/dir-state.ts';
import { gitExposureWarning, protectFromGit } from '../dir/gitignore.ts';
import { takeLock } from '../dir/lock.ts';
import { finishCaSwap } from '../dir/rotation-stage.ts';
import { memberTrustOf, readMemberTrust } from '../dir/trusted-cas.ts';
import { checkSettings } from '../members/runtime/runtime.ts';
import type { Workspace } from '../members/workspace.ts';
import type { Plan } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { resumeHint, WizardError } from '../util/errors/errors.ts';
import { beginWork } from '../util/errors/work.ts';
import { ignoredModes, ignoresModes } from '../util/file-modes.ts';
import { pluralize } from '../util/format.ts';
import { withResource } from '../util/resources.ts';
import { type ArtifactChange, artifactPhases, createChange } from './artifact.ts';
import { updateBundles } from './bundles.ts';
import { asDamagedKit, type DamagedKit, warnsOfDamagedKits } from './damaged-kits.ts';
import { desiredArtifacts } from './desired.ts';
import { refuseUnenforcedDates } from './end-dates.ts';
import { type Artifact, handlerOf } from './kinds.ts';
import { requirePeerDomainKept } from './members.ts';
import { needsCaImport } from './missing-ca.ts';
import { readPkiState } from './reference.ts';
import { ArtifactRunContext } from './run-context.ts';
import { artifactsInScope, type FileScope } from './scope.ts';
import { findSurplusArtifacts } from './surplus.ts';
import { askWhetherAuthIsOn, findUnissuedKits, findWithheldKits, omitWithheldKits } from './withheld-kits.ts';

/** One change that apply makes. */
export interface ApplyStep extends ArtifactChange {
  readonly artifact: Artifact;
}

export interface ArtifactOptions {
  /** Passwords chosen by the caller, by user; others are generated. */
  readonly passwords?: ReadonlyMap<string, string>;
  /** By default, all files are written. */
  readonly scope?: FileScope | undefined;
  /** Keeps files that the plan no longer needs; otherwise they are moved to DIR/retired. */
  readonly keepSurplus?: boolean;
  /** Keeps the client kits and the portal that the plan no longer has. */
  readonly keepUserFiles?: boolean;
  /** Makes members stop trusting the roots of `readInheritedRoots`. Set only once that change has been listed. */
  readonly dropsRoots?: boolean | undefined;
  /**
   * Called for a file in a user's kit that can't be read, which is then left as it is. Without this option, a write of
   * all files warns. Anything else throws.
   */
  readonly onDamagedKit?: (kit: DamagedKit) => void;
  /** Called once all checks have passed, before the first file is written. */
  readonly beforeWriting?: () => Promise<void>;
  /** Prints where an unneeded file was moved; by default, the reporter's `say` does. */
  readonly detail?: (text: string) => void;
  /** Called before and after each step. */
  readonly progress?: (done: number, all: number, step: ApplyStep) => void;
}

/** The steps that apply would take, and how many files and folders are up to date. */
interface Outstanding {
  readonly steps: readonly ApplyStep[];
  readonly kept: number;
}

type PendingOptions = Pick<ArtifactOptions, 'dropsRoots' | 'onDamagedKit'>;

/** Plans what apply would do, without changing anything. */
export async function computePendingChanges(
  plan: Plan,
  dirState: DirState,
  now: Date,
  options: PendingOptions = {},
): Promise<Outstanding> {
  const artifacts = await artifactsOf(plan, dirState, options);
  const steps = await stepsFor(artifacts, dirState.dir, now, options);
  return { steps, kept: artifacts.length - steps.length };
}

export const computePendingSteps = async (
  plan: Plan,
  dirState: DirState,
  now: Date,
  options?: PendingOptions,
): Promise<readonly ApplyStep[]> => (await computePendingChanges(plan, dirState, now, options)).steps;

/** @param reported - Whether auth is enabled, if the store has said so. */
async function artifactsOf(plan: Plan, dirState: DirState, options: ArtifactOptions, reported = reportedAuth(options)) {
  const { scope } = options;
  const withheld = await findWithheldKits(plan, dirState, reported);
  const isForced = (name: string): boolean => scope?.beforeAuth === true && scope.users.includes(name);
  return omitWithheldKits(
    await allArtifactsOf(plan, dirState, options),
    withheld.filter((name) => !isForced(name)),
  );
}

const reportedAuth = ({ scope }: ArtifactOptions): boolean | undefined =>
  scope?.authIsOn === 'unknown' ? undefined : scope?.authIsOn;

/** Asks the store before a limited kit is issued on the strength of DIR's record, since auth can be disabled by hand. */
async function confirmAuth(workspace: Workspace, options: ArtifactOptions): Promise<boolean | undefined> {
  const { plan, dir, dirState } = workspace;
  if (options.scope?.authIsOn !== undefined) return reportedAuth(options);
  const wouldIssue =
    (await expectsAuth(plan, dirState)) && (await findUnissuedKits(plan, dir, options.scope?.users)).length > 0;
  return wouldIssue ? askWhetherAuthIsOn(workspace) : undefined;
}

async function allArtifactsOf(
  plan: Plan,
  dirState: DirState,
  { keepSurplus, keepUserFiles, scope, dropsRoots }: ArtifactOptions,
) {
  const { dir } = dirState;
  if (await needsCaImport(plan, dirState)) return [];
  const selected = scope && (await artifactsInScope(plan, dir, scope));
  if (selected !== undefined) return selected;
  const member = dropsRoots ? memberTrustOf(plan) : await readMemberTrust(plan, dir);
  const desired = desiredArtifacts(plan, dir).map((each) =>
    each.kind === 'trust' && each.member !== undefined ? { ...each, member } : each,
  );
  return keepSurplus ? desired : [...desired, ...(await findSurplusArtifacts(plan, dir, desired, keepUserFiles))];
}

async function findMissingFolders(artifacts: readonly Artifact[], dir: string): Promise<ReadonlySet<string>> {
  const missing = new Set<string>();
  for (const folder of new Set(artifacts.map(({ path }) => dirname(path))))
    if (!(await isFolder(join(dir, folder)))) missing.add(folder);
  return missing;
}

/** For fewer files, opening the ledger takes longer than verifying the certificates' signatures. */
const minArtifactsForLedger = 250;

/**
 * Compares the artifacts with what exists in DIR.
 * @throws {@link PkiError} `authority-broken`, or a file system error
 * @throws {@link WizardError} `authority-incomplete`, `authority-differs`
 */
async function stepsFor(
  artifacts: readonly Artifact[],
  dir: string,
  now: Date,
  { onDamagedKit }: ArtifactOptions = {},
): Promise<readonly ApplyStep[]> {
  const reference = await readPkiState(dir, now);
  // Saves checking each file of a new user.
  const missing = await findMissingFolders(artifacts, dir);
  const observe = (artifact: Artifact) =>
    handlerOf(artifact)
      .observe(dir)
      .catch((error: unknown) => {
        const damage = asDamagedKit(artifact, error);
        if (damage === undefined || onDamagedKit === undefined) throw error;
        onDamagedKit(damage);
      });
  const compareAll = (register?: LedgerLookup): Promise<ApplyStep[][]> =>
    mapConcurrent(artifacts, async (artifact) => {
      const change = missing.has(dirname(artifact.path))
        ? createChange
        : (await observe(artifact))?.({ ...reference, register });
      return change === undefined ? [] : [{ ...change, artifact }];
    });
  const usesLedger = artifacts.length >= minArtifactsForLedger && reference.authority.state === 'whole';
  const steps = (await (usesLedger ? withOptionalLedger(dir, () => {}, compareAll) : compareAll())).flat();
  if (steps.every(({ expiredSerial }) => expiredSerial === undefined)) return steps;
  return withDirLedgers({ dir }, (ledgers) =>
    steps.filter(
      ({ expiredSerial: serial }) => serial === undefined || !ledgers.some((each) => each.revocationOf(serial)),
    ),
  );
}

const withDefaults = (workspace: Workspace, options: ArtifactOptions): ArtifactOptions =>
  options.scope === undefined ? { ...warnsOfDamagedKits(workspace), ...options } : options;

// Keys are generated and files synced outside the event loop: several at a time keep disk and CPUs busy.
const maxAtOnce = 16;

/** Deletes temporary files of killed runs in every folder that this run writes to. */
async function sweep(dir: string, artifacts: readonly Artifact[]): Promise<number> {
  const folders = new Set([dir, ...artifacts.map(({ path }) => dirname(join(dir, path)))]);
  const swept = await Promise.all([...folders].map(removeStaleTempFiles));
  return swept.reduce((sum, count) => sum + count, 0);
}

function cancelled(done: number, all: number): WizardError {
  return new WizardError('cancelled', `stopped after ${done} of ${all} steps`, { done, all, hint: resumeHint });
}

/**
 * Makes DIR match the plan and returns the steps it took, none if DIR was up to date. If it is killed, the next run
 * continues. The workspace's signal stops it between two steps.
 *
 * @throws {@link WizardError} `busy`, `cancelled`, `authority-incomplete`
 * @throws {@link PkiError}
 */
export async function applyArtifacts(
  workspace: Workspace,
  options: ArtifactOptions = {},
): Promise<readonly ApplyStep[]> {
  return withResource(await takeLock(workspace.dir), (lock) => work(workspace, options, lock.interrupted?.pid));
}

async function work(
  workspace: Workspace,
  options: ArtifactOptions,
  interruptedPid: number | undefined,
): Promise<readonly ApplyStep[]> {
  const { plan, dir, dirState, now, signal, runtime } = workspace;
  const { say } = workspace.report;
  const { detail = say, progress } = options;
  await finishCaSwap(dir);
  await checkMemberSettings(workspace, options);
  const authIsOn = await confirmAuth(workspace, options);
  const artifacts = await artifactsOf(plan, dirState, options, authIsOn);
  const swept = await sweep(dir, artifacts);
  const steps = [...(await stepsFor(artifacts, dir, now(), withDefaults(workspace, options)))];
  if (interruptedPid !== undefined || swept > 0) say(describeInterruption(interruptedPid, steps.length, options));
  return withResource(new ArtifactRunContext(workspace, options.passwords), async (run) => {
    let done = 0;
    const take = async (step: ApplyStep): Promise<void> => {
      progress?.(done, steps.length, step);
      const notes = await handlerOf(step.artifact).take(run, step.action);
      done += 1;
      progress?.(done, steps.length, step);
      for (const note of notes) (step.artifact.kind === 'surplus' ? detail : say)(note);
    };
    await checkEndDates(workspace, options);
    await prepare(workspace, run, steps);
    if (steps.length > 0) beginWork();
    await recordIfNotAdopted(dirState);
    if (authIsOn !== undefined && steps.length > 0) await recordAuth(plan, dirState, authIsOn);
    await options.beforeWriting?.();
    await protectKeys(workspace, steps);
    for (const phase of Object.values(artifactPhases)) {
      if (phase === artifactPhases.revocations && run.hasNewCrl) {
        const copies = artifacts.filter(
          (each) => handlerOf(each).phase === phase && !steps.some(({ artifact }) => artifact === each),
        );
        steps.push(...(await stepsFor(copies, dir, now())));
      }
      const ofPhase = steps.filter(({ artifact }) => handlerOf(artifact).phase === phase);
      await mapConcurrent(ofPhase, async (step) => (signal.aborted ? undefined : take(step)), maxAtOnce);
      if (done < steps.length && signal.aborted) throw cancelled(done, steps.length);
    }
    await updateBundles(plan, dirState);
    if (options.scope === undefined && !runtime.layout.hasMemberFiles)
      await recordAdoptedMembers(
        dirState,
        plan.members.map(({ name }) => name),
      );
    return steps;
  });
}

async function protectKeys({ plan, dir, report }: Workspace, steps: readonly ApplyStep[]): Promise<void> {
  const wasUnprotected = await protectFromGit(dir, plan);
  const createsKeys = steps.some(({ action, artifact }) => action === 'create' && artifact.kind === 'key-pair');
  const warning = wasUnprotected || createsKeys ? await gitExposureWarning(dir) : undefined;
  if (warning !== undefined) report.say(warning);
  if (createsKeys && ignoresModes(dir)) report.say(`warning: ${dir}: ${ignoredModes.what}; ${ignoredModes.hint}`);
}

async function checkEndDates(workspace: Workspace, { scope }: ArtifactOptions): Promise<void> {
  if (scope?.endsAccess !== true) await refuseUnenforcedDates(workspace);
}

async function checkMemberSettings(workspace: Workspace, { scope }: ArtifactOptions): Promise<void> {
  if (scope !== undefined) return;
  await requirePeerDomainKept(workspace);
  await checkSettings(workspace);
}

/**
 * Runs only the checks of `applyArtifacts`, which then does not ask for the passphrase again. Needs DIR's lock.
 * @param newCsr - the path of a request that will be replaced before then
 */
export async function checkArtifacts(workspace: Workspace, options: ArtifactOptions, newCsr?: string): Promise<void> {
  const { plan, dir, dirState, now } = workspace;
  await finishCaSwap(dir);
  await checkMemberSettings(workspace, options);
  await checkEndDates(workspace, options);
  const artifacts = await artifactsOf(plan, dirState, options);
  const settled = artifacts.filter((each) => !('csrPath' in each && each.csrPath === newCsr));
  const steps = await stepsFor(settled, dir, now(), withDefaults(workspace, options));
  const run = new ArtifactRunContext(workspace, options.passwords);
  await prepare(workspace, run, steps).finally(() => run.close());
}

const createsNamelessCertificate = ({ action, artifact }: ApplyStep): boolean =>
  action === 'create' && 'request' in artifact && artifact.request.commonName === '';

/**
 * Before anything is written: checks that the certificates can be issued, and asks for the passphrase of the CA key.
 */
async function prepare(workspace: Workspace, run: ArtifactRunContext, steps: readonly ApplyStep[]): Promise<void> {
  if (steps.some(createsNamelessCertificate)) await checkNamelessCertificate(workspace);
  const made = steps.filter(({ action }) => action !== 'restrict').map(({ artifact }) => handlerOf(artifact));
  const written = new Set(
    steps.flatMap(({ artifact }) => ('keyPath' in artifact ? [artifact.path, artifact.keyPath] : artifact.path)),
  );
  for (const { checkInput } of made) await checkInput(run.dirState, written);
  const issuing = made.filter(({ phase }) => phase === artifactPhases.certificates);
  if (issuing.length > 0) {
    const compromised = await requireRevocationRecords(run.dir);
    for (const { checkKey } of issuing) await checkKey(run.dir, compromised);
  }
  await made.find(({ prepare }) => prepare !== undefined)?.prepare?.(run);
}

function describeInterruption(pid: number | undefined, left: number, { scope }: ArtifactOptions): string {
  const run = pid === undefined ? 'an earlier run' : `an earlier run (process ${pid})`;
  // A command with a scope writes only its own files.
  if (scope !== undefined) return `${run} was interrupted; if that was another command, run it again`;
  const rest = left === 0 ? 'it had written all files' : `continuing with ${pluralize(left, 'change')}`;
  return `${run} was interrupted; ${rest}`;
}

export const formatChangeCount = (steps: readonly ApplyStep[]): string => pluralize(steps.length, 'change');

/** `41 changes: 1 CA, 20 folders, 8 certificates, 12 files` */
export function stepSummary(steps: readonly ApplyStep[]): string {
  const counts = new Map<string, number>();
  for (const { artifact } of steps) {
    const { called } = handlerOf(artifact);
    counts.set(called, (counts.get(called) ?? 0) + 1);
  }
  const parts = [...counts].map(([called, count]) => pluralize(count, called));
  return `${formatChangeCount(steps)}: ${parts.join(', ')}`;
}
