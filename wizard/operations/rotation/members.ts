import { setTimeout as delay } from 'node:timers/promises';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../errors.js';
import type { Member } from '../../plan/plan.js';
import { deliverChanges } from '../../rollout/deliver.js';
import type { Workspace } from '../../workspace/workspace.js';

/** Members reload changed files within a second, or later if the machine is busy. */
const reloadWithinMs = 20_000;
const pollMs = 250;

/**
 * Delivers the certificates in DIR, which restarts members that don't reload their CA, and waits until `hasLoaded` is true for every member.
 * @throws WizardError `rotation` with the members that have not loaded them · like `deliverChanges`
 */
export async function waitForReload(
  workspace: Workspace,
  hasLoaded: (member: Member) => Promise<boolean>,
): Promise<void> {
  const { plan, dir, runtime, progress, signal } = workspace;
  const stopped = await runtime.driver.stoppedMembers(dir);
  if (stopped.length === plan.members.length) return;
  if (stopped.length > 0) {
    const what = `${stopped.join(', ')} is stopped: either all members must be running, or none`;
    throw new WizardError('rotation', what, { stopped, hint: 'quorate up --detach, then run the same command again' });
  }
  // If the files are copied manually, there is nothing to wait for.
  const isDelivered = (await deliverChanges(workspace, ['certificates'])) !== undefined;
  const deadline = performance.now() + (isDelivered ? reloadWithinMs : pollMs);
  for (let waiting = plan.members; ; ) {
    const loaded = await Promise.all(waiting.map(hasLoaded));
    waiting = waiting.filter((_, position) => loaded[position] !== true);
    if (waiting.length === 0) return;
    const names = waiting.map(({ name }) => name).join(', ');
    if (performance.now() > deadline) {
      const what = `${names} did not load the new certificates yet: the replacement of the CA continues once they have`;
      const hint = runtime.texts.reloadHint.replace('DIR/', () => `${quoteShellIfNeeded(dir)}/`);
      throw new WizardError('rotation', what, { names, hint });
    }
    progress(`waiting for ${names}`);
    await delay(pollMs, undefined, { signal });
  }
}
