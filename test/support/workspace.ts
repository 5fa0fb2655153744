import { noPassphrases } from '../../wizard/dir/authority.js';
import { type Session, silentReporter } from '../../wizard/dir/session.js';
import { openWorkspace, type Workspace } from '../../wizard/members/workspace.js';
import type { Plan } from '../../wizard/plan/plan.js';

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
