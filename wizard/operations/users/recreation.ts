// A user who was created without a password has to be deleted and added again to get one. Their roles are recorded
// first, so that a command that is killed in between loses none.

import * as z from 'zod';
import { readEndDates } from '../../access/end-dates.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { takeSteps } from '../../access/reconcile.ts';
import { planUserSteps } from '../../access/steps.ts';
import { StateSection } from '../../dir/state.ts';
import { withRootClient } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { User } from '../../plan/plan.ts';
import { activeRoles } from '../../plan/until.ts';

const recreatedUser = new StateSection(
  'recreatedUser',
  z.object({
    name: z.string(),
    /** The roles that both the store and the plan gave the user. */
    planned: z.array(z.string()),
    /** Their other roles, if those have no end date. */
    direct: z.array(z.string()),
    historyLength: z.number(),
  }),
);

const readHistoryLength = async (dir: string): Promise<number> => (await openHistoryFile(dir).read()).length;

/** Runs `work`, which may recreate the user, while the roles that they have in the store are recorded. */
export async function withRecordedRoles(
  { plan, dir, dirState, signal }: Workspace,
  { name, roles }: User,
  held: readonly string[],
  work: () => Promise<void>,
): Promise<void> {
  const dates = await withRootClient(plan, dirState, (client) => readEndDates(client, signal));
  const isDated = (role: string): boolean => dates.some((date) => date.user === name && date.role === role);
  await recreatedUser.write(dirState, {
    name,
    planned: held.filter((role) => roles.includes(role)),
    direct: held.filter((role) => !roles.includes(role) && !isDated(role)),
    historyLength: await readHistoryLength(dir),
  });
  await work();
  await recreatedUser.write(dirState, undefined);
}

/**
 * Adds the user again with their recorded roles, if `withRecordedRoles` was interrupted. It gives back nothing that may
 * have ended since: the plan still has to grant a planned role, and the others need an unchanged history.
 */
export async function finishRecreation({ plan, dir, dirState, signal, now }: Workspace, user: User): Promise<void> {
  const { name } = user;
  const record = await recreatedUser.read(dirState);
  if (record?.name !== name) return;
  const roles = [
    ...record.planned.filter((role) => activeRoles(user, now()).includes(role)),
    ...(record.historyLength === (await readHistoryLength(dir)) ? record.direct : []),
  ];
  await withRootClient(plan, dirState, async ({ auth }) => {
    const existing = await auth.roleList({ signal });
    const steps = planUserSteps(
      name,
      undefined,
      roles.filter((role) => existing.includes(role)),
    );
    await takeSteps({ auth, signal, phases: [[steps]], passwordOf: async () => undefined, progress: () => {} });
  });
  await recreatedUser.write(dirState, undefined);
}
