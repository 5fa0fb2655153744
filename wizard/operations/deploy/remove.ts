import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { refuseConflicts } from '../../runtime/hosts/conflicts.js';
import { forgetDeployed } from '../../runtime/hosts/deployed.js';
import { HostRunner } from '../../runtime/hosts/host-runner.js';
import { Connections } from '../../runtime/hosts/ssh.js';
import { connectAll, look } from '../../runtime/hosts/survey.js';
import { hostDataFolder } from '../../runtime/member-settings.js';
import { recordAdopted } from '../../workspace/adoption.js';
import { withLock } from '../../workspace/lock.js';

export interface RemoveOptions {
  readonly plan: Plan;
  /** Absolute. */
  readonly dir: string;
  readonly members: readonly Member[];
  readonly signal: AbortSignal;
  readonly mayAsk: boolean;
  /** Called once all hosts were reached. Rejects to stop. */
  readonly agree: () => Promise<void>;
  /** Called when all else is gone. */
  readonly agreeToLoseData: () => Promise<boolean>;
}

/**
 * Removes from hosts what `deploy` installed there, the data last.
 * @returns whether the data is gone as well
 * @throws WizardError `host-failed`, `host-unfit` if a host has something that is not this member's, `stale-dir`
 */
export const removeFromHosts = (options: RemoveOptions): Promise<boolean> =>
  withLock(options.dir, options, () => removeAll(options));

async function removeAll(options: RemoveOptions): Promise<boolean> {
  const { plan, dir, members, signal } = options;
  const connections = await Connections.open();
  try {
    const hosts = members.map((member) => ({
      member,
      runner: new HostRunner(connections.to(plan, member, dir), plan, member, signal),
    }));
    const runners = hosts.map(({ runner }) => runner);
    await connectAll(runners, options);
    const found = await mapConcurrent(hosts, async ({ member, runner }) => ({ member, ...(await look(runner)) }));
    await refuseConflicts(found, { plan, dir, isRemoval: true });
    const unowned = found.filter(({ installation, data }) => installation === undefined && data.length > 0);
    if (unowned.length > 0) throw notInstalled(plan, unowned);
    await options.agree();
    const onAll = (action: 'remove' | 'remove_data') => mapConcurrent(runners, (runner) => runner.run(action));
    await onAll('remove');
    if (members.length === plan.members.length) await forgetDeployed(dir);
    if (!(await options.agreeToLoseData())) return false;
    await onAll('remove_data');
    // A new cluster is set up by Quorate.
    if (members.length === plan.members.length) await recordAdopted(dir, undefined);
    return true;
  } finally {
    await connections.close();
  }
}

function notInstalled({ cluster }: Plan, hosts: readonly { readonly member: Member }[]): WizardError {
  const names = hosts.map(({ member }) => member.name).join(', ');
  const what = `${names}: ${hostDataFolder(cluster.engine)} has data that Quorate did not install; nothing was changed`;
  return new WizardError('host-unfit', what, {
    hint: 'if it is no longer needed, stop its service and delete it on the host',
  });
}
