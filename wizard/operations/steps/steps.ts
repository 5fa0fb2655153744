// The steps around every command of the command line and the menu, and around every call of the library.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { loadLedgerEngine } from '#pki';
import { planFile } from '../../dir/layout.ts';
import { withSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import { stepsLeft, trackWork } from '../../util/errors/work.ts';
import { ensureRootKit } from '../root-kit.ts';
import { before, isChanging, type Next, type Step, type StepContext, type StepRequest } from './context.ts';

const shareConnections: Step = (context, next) => {
  const { signal, report } = context.session;
  return withSshPool(context.ssh ?? { signal, warn: (text) => report.warn(text) }, () => next(context));
};

/** Tells a refusal from a failure, and makes a command that has left steps exit with 2. */
const trackOutcome: Step = (context, next) =>
  trackWork(isChanging(context.call), async () => {
    const code = await next(context);
    const left = stepsLeft();
    if (code !== exitCodes.done || left.length === 0) return code;
    context.onStepsLeft?.(left);
    return exitCodes.pending;
  });

const renewRootKit = before(({ session }) => ensureRootKit(session));

/** A system that is too old for the ledger is refused before anything is changed. */
const loadLedger = before(() => loadLedgerEngine());

/** The steps of a change load every runtime, so they are imported only when one of them runs. */
const lazily =
  <Module extends Record<keyof Module, Step>>(load: () => Promise<Module>) =>
  (name: keyof Module): Step =>
  async (context, next) =>
    (await load())[name](context, next);

const check = lazily(() => import('./checks.ts'));
const followUp = lazily(() => import('./follow-ups.ts'));

type Condition = (context: StepContext) => boolean | undefined;

const checksDir: Condition = ({ isGuarded, isChecked }) => isGuarded && !isChecked;
const checksState: Condition = (context) => checksDir(context) && !context.call.dryRun && !context.call.onlyStops;
const hasEffect: Condition = ({ isGuarded, call }) => isGuarded && !call.dryRun;

/**
 * Each step encloses those below it, and the last one encloses the command. So what happens before the command reads
 * from top to bottom, and what happens after it from bottom to top. The order guards access: DIR is checked under
 * the lock, nothing is written to an outdated copy, members have a revocation before they are restarted for it, and
 * the stored copy of DIR has all that the other steps have written.
 */
const steps: readonly (readonly [name: string, when: Condition, run: Step])[] = [
  ['connections', () => true, shareConnections],
  ['outcome', ({ call }) => !call.isPart, trackOutcome],
  ['root-kit', ({ call }) => !call.skipsRootKit && !call.dryRun && !call.isPart, renewRootKit],
  ['pending-edits', ({ call }) => (isChanging(call) || call.dryRun) && !call.applies, followUp('mentionPendingEdits')],
  ['ledger', ({ call }) => call.changesDir || call.changesLedger, loadLedger],
  ['lock', ({ isLocked }) => isLocked, check('lockAndLoad')],
  ['target', checksDir, check('findTarget')],
  ['shared-copy', (context) => checksDir(context) && context.call.hosts !== 'none', check('shareDir')],
  ['outdated-copy', checksDir, check('refuseOutdatedCopy')],
  ['migration', checksState, check('migrate')],
  ['record', checksState, check('checkRecord')],
  ['names', checksState, check('checkNames')],
  ['portal', (context) => hasEffect(context) && !context.call.onlyStops, followUp('updatePortalPage')],
  ['killed-restart', (context) => hasEffect(context) && !context.call.controlsMembers, check('finishKilledRestart')],
  ['owed-restarts', hasEffect, followUp('makeOwedRestarts')],
  ['uploads', ({ isLocked, call }) => isLocked && call.hosts === undefined, followUp('uploadChanges')],
  ['bundles', ({ isLocked, call }) => isLocked && !call.dryRun, followUp('rewriteBundles')],
  ['installers', ({ call }) => isChanging(call) && !call.listsInstallers && !call.isPart, followUp('watchInstallers')],
];

export const selectSteps = (context: StepContext): readonly { name: string; run: Step }[] =>
  steps.flatMap(([name, when, run]) => (when(context) ? { name, run } : []));

async function hasAdmins({ session }: StepRequest): Promise<boolean> {
  const { validPlan } = await import('../../dir/plan-store.ts');
  return (await validPlan(session))?.admins !== undefined;
}

async function openContext(request: StepRequest): Promise<StepContext> {
  const { session, call } = request;
  return {
    ...request,
    session: { ...session, isUrgent: call.isUrgent },
    isGuarded: Boolean(call.changesDir || call.changesCluster || (call.changesLedger && (await hasAdmins(request)))),
    isLocked: call.changesDir === true && existsSync(join(session.dir, planFile)),
  };
}

/**
 * Runs a command inside the steps that its effects select.
 * @throws {@link WizardError} `busy` if DIR is locked, `stale-dir` if DIR is an outdated copy, or `host-unfit` if a
 * host fails the check.
 */
export async function runSteps(request: StepRequest, command: Next): Promise<ExitCode> {
  const context = await openContext(request);
  const enclose =
    (next: Next, { run }: { run: Step }): Next =>
    (passed) =>
      run(passed, next);
  return selectSteps(context).reduceRight(enclose, command)(context);
}
