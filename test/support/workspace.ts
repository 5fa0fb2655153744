import { noPassphrases } from '../../wizard/dir/authority.ts';
import { onDisk } from '../../wizard/dir/dir-state.ts';
import { readAppliedPlan } from '../../wizard/dir/plan-store.ts';
import { type Session, silentReporter } from '../../wizard/dir/session.ts';
import { openWorkspace, type Workspace } from '../../wizard/members/workspace.ts';
import { recordAccessInStore } from '../../wizard/operations/local/withdrawals.ts';
import type { Plan } from '../../wizard/plan/plan.ts';
import { Downloads } from '../../wizard/util/cached.ts';

/** A workspace for calling the code below the commands. It prints nothing, and agrees to every question. */
export const testWorkspace = (dir: string, plan: Plan, session: Partial<Session> = {}): Workspace =>
  openWorkspace(
    {
      dir,
      dirState: onDisk(dir),
      signal: new AbortController().signal,
      now: () => new Date(),
      passphrases: noPassphrases,
      confirm: async () => true,
      upload: { isDeclined: false },
      downloads: new Downloads(),
      report: silentReporter,
      ...session,
    },
    plan,
  );

/**
 * For the copy of a stopped cluster whose store had all of DIR's access. The password files of a copy look changed, so
 * `up` would start the members twice.
 */
export async function vouchForCopy(dir: string): Promise<void> {
  const plan = await readAppliedPlan(onDisk(dir));
  if (plan !== undefined) await recordAccessInStore(testWorkspace(dir, plan), new Date());
}
