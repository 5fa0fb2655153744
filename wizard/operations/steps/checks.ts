// The steps that decide whether a change may begin, and that prepare DIR and the members for it. A missing or invalid
// plan passes them, because the command reports that itself.

import { existsSync } from 'node:fs';
import { readRecord } from '../../dir/applied-plan.ts';
import { loadDirState } from '../../dir/dir-state.ts';
import { withLock } from '../../dir/lock.ts';
import { restartRecord } from '../../dir/pid-files.ts';
import { validPlan, withPendingEdits } from '../../dir/plan-store.ts';
import { withNewestCopy } from '../../members/runtime/newest-copy.ts';
import { allowTunnels } from '../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { migrateDir } from '../migrations/dir-state.ts';
import { before, type Step } from './context.ts';

/** Takes DIR's lock, and gives the later steps and the command the state that it has loaded under that lock. */
export const lockAndLoad: Step = (context, next) => {
  const { session, call } = context;
  return withLock(session.dir, { command: call.name, signal: session.signal }, () =>
    next({ ...context, session: { ...session, dirState: loadDirState(session.dirState) } }),
  );
};

/** Reads the plan whose hosts the command changes. For an apply, those are the hosts of the edited plan. */
export const findTarget: Step = async (context, next) => {
  const { session, call } = context;
  const reader = call.applies === 'plan' ? await withPendingEdits(session).catch(() => undefined) : session;
  const target = reader && (await validPlan(reader));
  if (target !== undefined) allowTunnels(target, session.dirState);
  return next({ ...context, target });
};

/** With `admins`, takes the hosts' lease and requires the newest copy of DIR. Afterwards it stores the next copy. */
export const shareDir: Step = async (context, next) => {
  const { session, call, target } = context;
  const readPlan = () => validPlan(session);
  if (target === undefined || (target.admins ?? (await readPlan())?.admins) === undefined) return next(context);
  const { withSharedDir } = await import('../sharing/share.ts');
  const options = {
    command: call.name,
    isDeployment: call.hosts === 'deploy',
    isReadOnly: call.dryRun === true,
    supersedes: call.replaceCa === true,
    readPlan,
  };
  return withSharedDir(session, target, options, () => next(context));
};

/** Checks whether another copy of DIR has changed the cluster. Afterwards, hosts record DIR's generation. */
export const refuseOutdatedCopy: Step = (context, next) => {
  const { session, call, target } = context;
  if (target === undefined) return next(context);
  const options = {
    dir: session.dir,
    dirState: session.dirState,
    signal: session.signal,
    isUrgent: session.isUrgent,
    hosts: call.hosts ?? 'check',
    replaceCa: call.replaceCa === true,
    warn: (text: string) => session.report.warn(text),
    readPlan: () => validPlan(session),
    mayGrant: async () => (await import('./may-grant.ts')).mayGrantAccess(openWorkspace(session, target), call),
  };
  return withNewestCopy(target, options, () => next({ ...context, isChecked: call.hosts !== 'none' }));
};

export const migrate = before(async ({ session, target }) => {
  if (target !== undefined) await migrateDir(session.dirState);
});

/** Gives a DIR without a record one if it can, and otherwise refuses a command that would rely on the plan. */
export const checkRecord = before(async ({ session, call, target }) => {
  if (target === undefined || call.changesLedger) return;
  const { state } = await readRecord(session.dirState);
  if (state === 'present' || state === 'unapplied') return;
  const { restoreRecord } = await import('../migrations/applied-plan.ts');
  const error = await restoreRecord(openWorkspace(session, target));
  // A command that applies the whole plan asks the user.
  if (error === undefined || call.applies === 'plan' || call.applies === 'if-confirmed') return;
  if (call.applies === undefined && !call.isUrgent) throw error;
  session.report.warnOnce(`${error.message}; ${error.hint}`);
});

export const checkNames = before(async ({ session, target }) => {
  if (target?.portal === undefined) return;
  const { refuseTakenNames } = await import('../credentials/name-owner.ts');
  await refuseTakenNames(target, session.dirState, session.now());
});

/** A member that does not start stays stopped, because the command may be the one that repairs it. */
export const finishKilledRestart = before(async ({ session }) => {
  const plan = existsSync(restartRecord(session.dir)) ? await validPlan(session) : undefined;
  if (plan === undefined) return;
  const { resumeRestart } = await import('../local/resume-restart.ts');
  await resumeRestart(openWorkspace(session, plan)).catch((error: unknown) => {
    if (!(error instanceof WizardError) || session.signal.aborted) throw error;
    session.report.warn(`an interrupted restart could not be finished: ${error.message}`);
  });
});
