import { noPassphrases } from '../../wizard/dir/authority.ts';
import { type Session, silentReporter } from '../../wizard/dir/session.ts';
import { openWorkspace, type Workspace } from '../../wizard/members/workspace.ts';
import type { Plan } from '../../wizard/plan/plan.ts';

/** A workspace for calling the code below the commands. It prints nothing, and agrees to every question. */
export const testWorkspace = (dir: string, plan: Plan, session: Partial<Session> = {}): Workspace =>
  openWorkspace(
    {
      dir,
      signal: new AbortController().signal,
      now: () => new Date(),
      passphrases: noPassphrases,
      confirm: async () => true,
      report: silentReporter,
      ...session,
    },
    plan,
  );
