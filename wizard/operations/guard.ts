// Gives a command that makes changes DIR's lock, a check that DIR is not an outdated copy, and an upload of changed certificates.

import { AsyncLocalStorage } from 'node:async_hooks';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { updateBundles } from '../artifacts/bundles.js';
import { planFile } from '../dir/layout.js';
import { withLock } from '../dir/lock.js';
import { draftPlan, noEdit, type PlanReader } from '../dir/plan-store.js';
import type { Session } from '../dir/session.js';
import { migrateState } from '../dir/state.js';
import { type ExitCode, exitCodes } from '../errors/errors.js';
import type { Plan } from '../plan/plan.js';
import type { GuardOptions } from '../runtime/runtime.js';
import { allowTunnels, runtimeFor } from '../runtime/runtimes.js';
import { openWorkspace, viewPlan } from '../workspace.js';
import { uploadCertificates } from './deliver-certificates.js';
import { refuseNewIdentity } from './edits/refusals.js';
import { deliverBundles, readBundleState } from './kubernetes/bundles.js';

/** What an operation may change. The command catalogue documents these fields. */
export interface ChangeEffects {
  readonly name: string;
  readonly changesDir?: boolean;
  readonly changesCluster?: boolean;
  readonly changesLedger?: boolean;
  readonly hosts?: GuardOptions['hosts'] | undefined;
  readonly dryRun?: boolean;
  readonly replaceCa?: boolean;
}

/** Undefined for a missing or invalid plan, which the command reports if it needs one. */
export async function validPlan(reader: PlanReader): Promise<Plan | undefined> {
  const draft = await draftPlan(reader, noEdit).catch(() => undefined);
  return draft && viewPlan(reader, draft.plan);
}

/** Set while a command runs whose DIR was checked. The wizard may run another one within it. */
const checked = new AsyncLocalStorage<true>();

async function fromCurrentDir(
  session: Session,
  effects: ChangeEffects,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const { dir, signal, report } = session;
  const plan = await validPlan(session);
  if (plan === undefined || checked.getStore()) return run();
  allowTunnels(plan, dir);
  const hosts = effects.hosts ?? 'check';
  const options = {
    dir,
    signal,
    hosts,
    replaceCa: effects.replaceCa === true,
    warn: (text: string) => report.warn(text),
    readPlan: () => validPlan(session),
  };
  const guarded = (): Promise<ExitCode> =>
    runtimeFor(plan).driver.guard(options, async () => {
      if (effects.changesDir && hosts !== 'none') await refuseNewIdentity(openWorkspace(session, plan));
      // Stopping members has to work with damaged state, too.
      if (effects.dryRun !== true && effects.name !== 'down') {
        await migrateState(dir);
        // `pull` replaces the plan.
        if (plan.portal !== undefined && effects.name !== 'pull')
          await (await import('./credentials/name-owner.js')).refuseTakenNames(plan, dir, session.now());
      }
      return hosts === 'none' ? run() : checked.run(true, run);
    });
  if (plan.admins === undefined || hosts === 'none') return guarded();
  const { withSharedDir } = await import('./sharing/share.js');
  const sharing = {
    command: effects.name,
    isDeployment: hosts === 'deploy',
    isReadOnly: effects.dryRun === true,
    supersedes: options.replaceCa,
    readPlan: options.readPlan,
  };
  return withSharedDir(session, plan, sharing, guarded);
}

/** @throws WizardError `busy`, `stale-dir`, `host-unfit`, and what `run` throws */
export async function guardChange(
  session: Session,
  effects: ChangeEffects,
  run: () => Promise<ExitCode>,
): Promise<ExitCode> {
  const { dir, signal } = session;
  // Also after a failure: a revocation may have been recorded.
  const updateFiles = async (): Promise<void> => {
    const plan = await validPlan(session);
    if (plan !== undefined && effects.dryRun !== true) await updateBundles(plan, dir);
  };
  const runAndUpload = async (): Promise<ExitCode> => {
    const before = await readBundleState(dir);
    const code = await run().finally(updateFiles);
    const plan = await validPlan(session);
    if (plan === undefined || effects.hosts !== undefined) return code;
    const workspace = openWorkspace(session, plan);
    if (code === exitCodes.done) await uploadCertificates(workspace);
    await deliverBundles(workspace, before);
    return code;
  };
  // Without a plan there is nothing to protect, and the command says so.
  if (effects.changesDir && existsSync(join(dir, planFile)))
    return withLock(dir, { command: effects.name, signal }, () => fromCurrentDir(session, effects, runAndUpload));
  const isShared = effects.changesLedger === true && (await validPlan(session))?.admins !== undefined;
  return isShared || effects.changesCluster || effects.changesDir ? fromCurrentDir(session, effects, run) : run();
}
