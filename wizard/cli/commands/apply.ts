import { join } from 'node:path';
import { computeDrift, isDrifted, type LiveAccess, readLiveAccess } from '../../access/drift.js';
import { recordDeclaredAccess } from '../../access/ever-declared.js';
import { openHistoryFile } from '../../access/history/file.js';
import { updatePasswords } from '../../access/passwords.js';
import { synchronizePortal } from '../../access/records/synchronize.js';
import { type ApplyOptions, type ApplyStep, applyArtifacts as applyPlan } from '../../apply/apply.js';
import { artifactTitle, handlerOf } from '../../artifacts/kinds.js';
import { requireCa } from '../../artifacts/missing-ca.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { migratePortalKeys } from '../../operations/portal-changes.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { withRootClient } from '../../store/client.js';
import { pluralize } from '../../text/shown.js';
import { pkiFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import type { Context, GlobalOptions } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { readPortalTarget, warnOfStrandedKits } from './portal/changes.js';
import { confirmMissingUsers, updateRoster, warnOfMissingUsers } from './user/missing.js';
import { formatNames, reconcileUsersAndReport } from './user/reconcile.js';

const keyNotEncrypted = (): string => `the CA key is not encrypted; ${command('cert passphrase')} encrypts it`;

/** The key of the root CA is only needed to replace the intermediate CA. */
const rootAside = (dir: string): string =>
  `${join(dir, pkiFolder, 'root.key')} is only needed to sign another intermediate CA: move it to a safe place off this machine`;

export const createsAuthority = (steps: readonly ApplyStep[]): boolean =>
  steps.some(({ action, artifact }) => artifact.kind === 'authority' && action === 'create');

interface MatchOptions extends Partial<Pick<ApplyOptions, 'passwords' | 'keepSurplus' | 'users'>> {
  /** Set if the command applies the whole plan: the missing users whose revocation was confirmed. */
  readonly revoke?: readonly string[];
}

/**
 * Makes DIR match the plan, and shows the progress. Users whom the command does not name keep their access.
 * @returns the steps taken
 */
export async function applyPlanFiles(
  context: Context,
  plan: Plan,
  { revoke, ...options }: MatchOptions = {},
): Promise<readonly ApplyStep[]> {
  const { terminal, dir, signal, now, passphrases } = context;
  try {
    const steps = await withLock(dir, { signal }, async () => {
      const contact = await readPortalTarget(plan, dir);
      await migratePortalKeys(plan, dir);
      // A portal's certificates can only be revoked later if they are in the ledger before its keys are retired.
      if (revoke !== undefined && plan.portal === undefined) await synchronizePortal(plan, dir, now());
      await updateRoster(context, plan, revoke ?? options.users ?? []);
      await warnOfMissingUsers(context, plan);
      const taken = await applyPlan({
        plan,
        dir,
        now,
        ...options,
        keepUserFiles: revoke === undefined,
        passphrases,
        signal,
        say: terminal.say,
        progress: (done, all, { artifact }) => terminal.progress(`[${done}/${all}] ${artifactTitle(artifact)}`),
      });
      await recordDeclaredAccess(dir, plan.access);
      await warnOfStrandedKits(context, plan, contact);
      return taken;
    });
    if (createsAuthority(steps)) {
      // The history of a new cluster is complete from the start.
      await openHistoryFile(dir).create();
      if (plan.pki.key === undefined && (await passphrases.forNew()) === undefined) terminal.say(keyNotEncrypted());
      if (plan.pki.authority === 'intermediate') terminal.say(rootAside(dir));
    }
    return steps;
  } finally {
    terminal.endProgress();
  }
}

/** Like `applyPlanFiles`, and revokes the users who are missing from the plan. @throws WizardError `cancelled` */
export const applyWholePlan = async (
  context: Context,
  plan: Plan,
  given: GlobalOptions,
  options: MatchOptions = {},
): Promise<readonly ApplyStep[]> =>
  applyPlanFiles(context, plan, { ...options, revoke: await confirmMissingUsers(context, plan, given) });

/** Builds the options of plan-editing operations from a command's context. */
export const createPlanEditOptions = (context: Context) => ({
  ...context,
  now: context.now(),
  match: (plan: Plan, users?: readonly string[]) => applyPlanFiles(context, plan, { users }),
});

export async function applyCommand(context: Context, given: Options<'apply'>): Promise<ExitCode> {
  const { terminal, dir, signal } = context;
  const plan = await readPlan(context);
  await requireCa(plan, dir);
  const steps = await applyWholePlan(context, plan, given);
  if (given.json === true) terminal.json({ dir, steps: steps.map(stepJson) });
  terminal.done(`${dir} is up to date${steps.length === 0 ? '' : ` (${pluralize(steps.length, 'change')})`}`);
  const runtime = runtimeFor(plan);
  const install = runtime.texts.deliver(dir);
  if (steps.length > 0 && install !== undefined && !(await runtime.driver.isManaged(dir)))
    terminal.sayOnce(`to install the changed files: ${install}`);
  const users = await reconcileUsersAndReport(context, plan, { updatesPortal: true });
  if (users.unknownBlocked.length > 0)
    terminal.warn(
      `portal.signIn.blocked: nobody has signed in as ${formatNames(users.unknownBlocked)}; compare with ${command('user list')}`,
    );
  const live = await readLiveAccess(plan, dir, signal, plan.access.users);
  for (const line of await setPasswords(plan, dir, live, signal)) terminal.say(line);
  const drift = computeDrift('unknown' in live ? live : { ...live, passwords: [] });
  if (isDrifted(drift))
    terminal.say(`users or roles of the running cluster differ from the plan: ${command('access apply')}`);
  // Changes that wait for a deployment are only a warning, so that `apply && deploy` continues.
  const isPending = users.upload === 'failed' && (users.signInOutdated || users.groupRoles.length > 0);
  return isPending ? exitCodes.pending : exitCodes.done;
}

/** Sets passwords in the cluster, if it runs. Leaves roles to `access apply`, which shows the changes first. @returns what was done */
async function setPasswords(
  plan: Plan,
  dir: string,
  live: LiveAccess,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if ('unknown' in live || live.passwords.length === 0) return [];
  return withRootClient(plan, dir, ({ auth }) => updatePasswords(auth, live.passwords, dir, signal));
}

/** A step for --json. */
export const stepJson = ({ action, artifact, because, diff }: ApplyStep): object => ({
  action,
  path: artifact.path,
  what: artifactTitle(artifact),
  because,
  diff,
});

/** `create  users/app/app.crt  certificate of app` */
export function formatApplySteps(steps: readonly ApplyStep[]): string[] {
  const width = steps.reduce((widest, { artifact }) => Math.max(widest, artifact.path.length), 0);
  return steps.map(({ action, artifact, because }) => {
    const reason = because === '' ? '' : ` (${because})`;
    return `${action.padEnd(8)} ${artifact.path.padEnd(width)}  ${artifactTitle(artifact)}${reason}`;
  });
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
