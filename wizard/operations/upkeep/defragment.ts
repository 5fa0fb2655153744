import type { EtcdClient } from '#cluster';
import { withLock } from '../../dir/lock.ts';
import { isFragmented } from '../../doctor/metrics.ts';
import { withRootClient } from '../../members/client/client.ts';
import { alarmKinds, alarmTexts, defragmentSequentially } from '../../members/client/maintenance.ts';
import { respondingMembers } from '../../members/client/survey.ts';
import { clientUrl, hasHostUpkeep } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { UpkeepTask } from './task.ts';

/**
 * Throws if a member reports an alarm. Clearing an alarm deletes history or data, so that is left to the administrator.
 */
export async function failOnAlarm(client: EtcdClient, signal: AbortSignal): Promise<void> {
  const [kind] = alarmKinds(await respondingMembers(client, signal));
  if (kind !== undefined) throw new WizardError('unhealthy', alarmTexts[kind], { hint: [{ command: ['recover'] }] });
}

/** Defragments members that have much unused space. */
export const defragmentationTask: UpkeepTask = async ({ workspace, did }) => {
  const { plan, dir, dirState, signal } = workspace;
  return withRootClient(plan, dirState, async (client) => {
    await failOnAlarm(client, signal);
    if (hasHostUpkeep(plan)) return;
    const sparse = (await respondingMembers(client, signal)).filter(({ status }) => isFragmented(status));
    if (sparse.length === 0) return;
    await withLock(dir, { command: 'upkeep', signal }, async () => {
      for await (const { endpoint, freedBytes } of defragmentSequentially(client, sparse, signal)) {
        const name = plan.members.find((member) => clientUrl(member) === endpoint)?.name ?? endpoint;
        did(`defragmented ${name}: ${Math.round(freedBytes / 1024 / 1024)} MB freed`);
      }
    });
  });
};
