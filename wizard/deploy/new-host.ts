import { WizardError } from '../errors.js';
import type { Member } from '../plan/plan.js';
import { refuseConflicts } from './conflicts.js';
import { HostRunner } from './host-runner.js';
import type { InspectOptions } from './inspect.js';
import { Connections } from './ssh.js';
import { connectAll, look } from './survey.js';

/**
 * Checks the host that a member is to move to, while the old member is still part of the cluster.
 * @throws WizardError `host-failed`, `host-unfit`
 */
export async function checkNewHost(member: Member, options: InspectOptions): Promise<void> {
  const { plan, dir, signal } = options;
  const connections = await Connections.open();
  try {
    const runner = new HostRunner(connections.to(plan, member, dir), plan, member, signal);
    await connectAll([runner], options);
    const { installation, data } = await look(runner);
    await refuseConflicts([{ member, installation }], options);
    if (installation !== undefined || data.length === 0) return;
    const what = `${member.host} has data of another installation; nothing was changed`;
    throw new WizardError('host-unfit', what, { hint: 'check the address, or move that data away on the host' });
  } finally {
    await connections.close();
  }
}
