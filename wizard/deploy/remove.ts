import { rm } from 'node:fs/promises';
import { mapAtOnce } from '../at-once.js';
import { adoptedRecord } from '../dir/adopted-record.js';
import { aloneIn } from '../dir/lock.js';
import type { Member, Plan } from '../plan/plan.js';
import { deployedRecord } from './deployed.js';
import { HostRunner } from './host-runner.js';
import { Connections } from './ssh.js';
import { connectAll } from './survey.js';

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

/** Takes away from hosts what `deploy` brought there, the data last. @returns whether the data is gone as well */
export const removeFromHosts = (options: RemoveOptions): Promise<boolean> =>
  aloneIn(options.dir, options, () => removeAll(options));

async function removeAll(options: RemoveOptions): Promise<boolean> {
  const { plan, dir, members, signal } = options;
  const connections = await Connections.open();
  try {
    const runners = members.map((member) => new HostRunner(connections.to(plan, member, dir), plan, member, signal));
    await connectAll(runners, options);
    await options.agree();
    const onAll = (action: 'remove' | 'remove_data') => mapAtOnce(runners, (runner) => runner.run(action));
    await onAll('remove');
    if (members.length === plan.members.length) await rm(deployedRecord(dir), { force: true });
    if (!(await options.agreeToLoseData())) return false;
    await onAll('remove_data');
    // A new cluster is set up by Quorate.
    if (members.length === plan.members.length) await rm(adoptedRecord(dir), { force: true });
    return true;
  } finally {
    await connections.close();
  }
}
