import { certificatesOf, peerName, permitsName } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { readSigningCa } from '../../certificates/ca.ts';
import { deliverChanges, restartMembers } from '../../members/rollout/deliver.ts';
import { blockedSteps, rollOut } from '../../members/rollout/rollout.ts';
import type { ChangeScope } from '../../members/runtime/driver.ts';
import { stoppedMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { leaveStep } from '../../util/errors/work.ts';
import { formatNames } from '../../util/format.ts';
import { again, poll } from '../../util/poll.ts';

/** How long to wait for members to reload changed files. They take up to a second, or longer if the machine is busy. */
const reloadWithinMs = 20_000;
const pollMs = 250;

/** The names, for messages, of the rotation steps in which members get new files. */
const steps = {
  trust: 'step 1 of 3 (trust both CAs)',
  switch: "step 2 of 3 (present the new CA's certificates)",
  drop: 'step 3 of 3 (stop trusting the old CA)',
  cancel: 'the cancellation (stop trusting the new CA)',
} as const;

/**
 * Checks that the members are either all running or all stopped, because a stopped member would miss a stage of the
 * rotation. It throws `rotation` if only some members run.
 */
export async function requireUniformState(workspace: Workspace): Promise<'running' | 'stopped'> {
  const { plan } = workspace;
  const stopped = await stoppedMembers(workspace);
  if (stopped.length === plan.members.length) return 'stopped';
  if (stopped.length === 0) return 'running';
  throw new WizardError(
    'rotation',
    `${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} stopped: either all members must be running, or none`,
    {
      stopped,
      hint: `${command('up --detach')}, then run the same command again`,
    },
  );
}

/**
 * Refuses to begin a rotation that would stop halfway. etcd has to restart to load a CA, and a rotation restarts no
 * member that would then load other settings too, such as a new `pki.peerDomain`.
 */
export async function requireRestartableMembers(workspace: Workspace): Promise<void> {
  const { plan, dirState, runtime, engine } = workspace;
  if (engine.reloadsCa || (await runtime.driver.manager(dirState)) === 'user') return;
  if ((await stoppedMembers(workspace)).length > 0) return;
  const scopes = new Set<ChangeScope>(['certificates']);
  const request = { members: plan.members, scopes, restart: 'certificates' } as const;
  const rollout = await rollOut(workspace, request, { dryRun: true });
  const names = blockedSteps(rollout, scopes).flatMap(({ reason, step }) => (reason === 'scope' ? step.member : []));
  if (names.length === 0) return;
  const what = `the rotation restarts ${formatNames([...new Set(names)])}, which would also apply other changes`;
  throw new WizardError('rotation', what, { hint: [{ text: 'first run', command: ['apply'] }] });
}

/**
 * Delivers the certificates in DIR, which restarts members that don't reload their CA, and waits until `hasLoaded` is
 * true for every member. It throws `rotation` if some members have not loaded the certificates in time.
 */
export async function waitForReload(
  workspace: Workspace,
  step: keyof typeof steps,
  hasLoaded: (member: Member) => Promise<boolean>,
): Promise<void> {
  const { plan, dir, runtime, signal, report } = workspace;
  if ((await requireUniformState(workspace)) === 'stopped') return;
  // If the files are copied manually, there is nothing to wait for.
  const isDelivered = (await deliverChanges(workspace, ['certificates'])) !== undefined;
  let waiting = plan.members;
  const timeoutMs = isDelivered ? reloadWithinMs : pollMs;
  await poll({ intervalMs: pollMs, timeoutMs, signal }, async (isLate) => {
    const loaded = await Promise.all(waiting.map(hasLoaded));
    waiting = waiting.filter((_, position) => loaded[position] !== true);
    if (waiting.length === 0) return undefined;
    const names = waiting.map(({ name }) => name).join(', ');
    if (isLate()) {
      const what = isDelivered
        ? `${names} did not load the new certificates yet: ${steps[step]} continues once they have`
        : `${steps[step]} is waiting for you to install the new files on ${names}`;
      const hint = runtime.texts.reloadHint.replace('DIR/', () => `${quoteShellIfNeeded(dir)}/`);
      throw new WizardError('rotation', what, { names, hint });
    }
    report.progress(`waiting for ${names}`);
    return again;
  });
}

/**
 * Restarts etcd members to close connections that were opened with the old CA, or tells the user to. etcd checks
 * revocations only for new connections, and only a change of its CA file causes another restart.
 */
export async function closeOldConnections(workspace: Workspace): Promise<void> {
  const { dirState, runtime, report, engine } = workspace;
  if (engine.closesRevokedConnections) return;
  if ((await runtime.driver.manager(dirState)) !== 'user' && (await restartMembers(workspace))) return;
  leaveStep(report, 'restart the members one at a time: etcd keeps connections that were opened with the old CA');
}

/**
 * If the new CA forbids the default peer name, checks that all members run with `pki.peerDomain`. Otherwise they would
 * reject the new CA's peer certificates.
 */
export async function requirePeerDomainRolledOut(workspace: Workspace): Promise<void> {
  const { dir, runtime, report, engine } = workspace;
  if (!engine.needsPeerName || permitsName(certificatesOf(await readSigningCa(dir)), peerName)) return;
  const rollout = await deliverChanges(workspace, ['certificates']);
  const what = 'the new CA needs all members to run with pki.peerDomain';
  if (rollout === undefined) return report.warn(`${what}`);
  if (!rollout.deferred.some(({ step }) => step.scope === 'settings')) return;
  const hint = `${runtime.texts.start}, then run the same command again`;
  throw new WizardError('rotation', `${what}, but some have pending settings`, { hint });
}
