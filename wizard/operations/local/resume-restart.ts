import { rollOut, startsMember } from '../../members/rollout/rollout.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withdrawBeforeStart } from './withdrawals.ts';

/** Starts a member that a killed command has stopped in the middle of its restart. Access may have ended since. */
export async function resumeRestart(workspace: Workspace): Promise<void> {
  const { plan } = workspace;
  const stopped = await stoppedMembers(workspace);
  const members = plan.members.filter(({ name }) => stopped.includes(name));
  if (members.length !== 1) return;
  await rollOut(
    workspace,
    { members, scopes: new Set(['certificates']) },
    {
      async review({ phases }) {
        if (phases.flat().some(startsMember)) await withdrawBeforeStart(workspace, stopped, { onlyWithdraws: true });
      },
    },
  );
}
