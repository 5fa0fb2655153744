import { join } from 'node:path';
import { driftOf, isDrifted, type Live, liveAccess } from '../../access/drift.js';
import { recordAccess } from '../../access/ever-declared.js';
import { historyOf } from '../../access/history/file.js';
import { updatePasswords } from '../../access/passwords.js';
import { type ApplyOptions, apply as applyPlan, type Step } from '../../apply/apply.js';
import { handlerOf, titleOf } from '../../artifacts/kinds.js';
import { requireCa } from '../../artifacts/missing-ca.js';
import { carryPortalKeys } from '../../operations/portal-changes.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { counted } from '../../shown.js';
import { asRoot } from '../../store/client.js';
import { pkiFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { portalContactIn, warnOfStrandedKits } from './portal/changes.js';
import { reconcileUsersOf, revokeDeletedUsers } from './user/reconcile.js';

const keyNotEncrypted = 'the CA key is not encrypted; quorate cert passphrase encrypts it';

/** The key of the root CA is only needed to replace the intermediate CA. */
const rootAside = (dir: string): string =>
  `${join(dir, pkiFolder, 'root.key')} is only needed to sign another intermediate CA: move it to a safe place off this machine`;

export const makesAuthority = (steps: readonly Step[]): boolean =>
  steps.some(({ action, artifact }) => artifact.kind === 'authority' && action === 'create');

type MatchOptions = Partial<Pick<ApplyOptions, 'passwords' | 'keepSurplus' | 'users'>>;

/** Makes DIR match the plan, and shows the progress. @returns the steps taken */
export async function applyPlanFiles(
  context: Context,
  plan: Plan,
  options: MatchOptions = {},
): Promise<readonly Step[]> {
  const { terminal, dir, signal, now, passphrases } = context;
  try {
    const steps = await withLock(dir, { signal }, async () => {
      const contact = await portalContactIn(plan, dir);
      await carryPortalKeys(plan, dir);
      await revokeDeletedUsers(context, plan);
      const taken = await applyPlan({
        plan,
        dir,
        now,
        ...options,
        passphrases,
        signal,
        say: terminal.say,
        progress: (done, all, { artifact }) => terminal.progress(`[${done}/${all}] ${titleOf(artifact)}`),
      });
      await recordAccess(dir, plan.access);
      await warnOfStrandedKits(context, plan, contact);
      return taken;
    });
    if (makesAuthority(steps)) {
      // The history of a new cluster is complete from the start.
      await historyOf(dir).create();
      if (plan.pki.key === undefined && (await passphrases.forNew()) === undefined) terminal.say(keyNotEncrypted);
      if (plan.pki.authority === 'intermediate') terminal.say(rootAside(dir));
    }
    return steps;
  } finally {
    terminal.endProgress();
  }
}

/** What operations on a cluster take from the command that runs them. */
export const jobOf = (context: Context) => ({
  ...context,
  now: context.now(),
  match: (plan: Plan, users?: readonly string[]) => applyPlanFiles(context, plan, { users }),
});

/** `quorate apply` */
export async function apply(context: Context, { json }: Options): Promise<void> {
  const { terminal, dir, flag, signal } = context;
  const plan = await readPlan(context);
  await requireCa(plan, dir);
  const steps = await applyPlanFiles(context, plan);
  if (json === true) terminal.json({ dir, steps: steps.map(stepJson) });
  terminal.say(`${dir} is up to date${steps.length === 0 ? '' : ` (${counted(steps.length, 'change')})`}`);
  const runtime = runtimeFor(plan);
  const install = runtime.texts.deliver(dir, flag);
  if (steps.length > 0 && install !== undefined && !(await runtime.isManaged(dir)))
    terminal.sayOnce(`to install the changed files: ${install}`);
  await reconcileUsersOf(context, plan);
  const live = await liveAccess(plan, dir, signal, plan.access.users);
  for (const line of await setPasswords(plan, dir, live, signal)) terminal.say(line);
  const drift = driftOf(plan, 'unknown' in live ? live : { ...live, passwords: [] });
  if (isDrifted(drift))
    terminal.say('users or roles of the running cluster differ from the plan: quorate access apply');
}

/** Sets passwords in the cluster, if it runs. Leaves roles to `access apply`, which shows the changes first. @returns what was done */
async function setPasswords(plan: Plan, dir: string, live: Live, signal: AbortSignal): Promise<readonly string[]> {
  if ('unknown' in live || live.passwords.length === 0) return [];
  return asRoot(plan, dir, ({ auth }) => updatePasswords(auth, live.passwords, dir, signal));
}

/** A step for --json. */
export const stepJson = ({ action, artifact, because, diff }: Step): object => ({
  action,
  path: artifact.path,
  what: titleOf(artifact),
  because,
  diff,
});

/** `create  users/app/app.crt  certificate of app` */
export function stepLines(steps: readonly Step[]): string[] {
  const width = steps.reduce((widest, { artifact }) => Math.max(widest, artifact.path.length), 0);
  return steps.map(({ action, artifact, because }) => {
    const reason = because === '' ? '' : ` (${because})`;
    return `${action.padEnd(8)} ${artifact.path.padEnd(width)}  ${titleOf(artifact)}${reason}`;
  });
}

export const changeCount = (steps: readonly Step[]): string => counted(steps.length, 'change');

/** `41 changes: 1 CA, 20 folders, 8 certificates, 12 files` */
export function stepSummary(steps: readonly Step[]): string {
  const counts = new Map<string, number>();
  for (const { artifact } of steps) {
    const { called } = handlerOf(artifact);
    counts.set(called, (counts.get(called) ?? 0) + 1);
  }
  const parts = [...counts].map(([called, count]) => counted(count, called));
  return `${changeCount(steps)}: ${parts.join(', ')}`;
}
