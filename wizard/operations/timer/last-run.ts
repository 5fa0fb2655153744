// Checks whether systemd has actually run upkeep. That can fail even though the same command works in a shell.

import { existsSync } from 'node:fs';
import type { DirState } from '../../dir/dir-state.ts';
import type { Session } from '../../dir/session.ts';
import { readUpkeepResults, type UpkeepResults } from '../../dir/upkeep-record.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { readServiceState, type ServiceState, serviceStatusCommand, startService, timerUnitName } from './timer.ts';

export type TimerRun =
  | { readonly kind: 'running' }
  /** `errors` are the errors of upkeep's tasks. */
  | { readonly kind: 'ran'; readonly errors: readonly string[] }
  | { readonly kind: 'not run'; readonly reason: string };

/** Explanations of systemd's exit statuses, from "Process Exit Codes" in systemd.exec(5). */
const startFailures: Readonly<Record<number, string>> = {
  203: "systemd can't execute Node.js or Quorate",
  208: "systemd can't open the passphrase file",
  217: "systemd can't switch to the owner of DIR",
};

export function classifyTimerRun({ state, exitStatus, startedAt }: ServiceState, results: UpkeepResults): TimerRun {
  if (state === 'activating') return { kind: 'running' };
  const recorded = Object.entries(results).filter(([, { ranAt }]) => Date.parse(ranAt) >= (startedAt?.getTime() ?? 0));
  // Upkeep exits with 1 if a task fails, but so does Node.js if it can't load the script.
  if (state === 'failed' && (exitStatus !== 1 || recorded.length === 0))
    return { kind: 'not run', reason: startFailures[exitStatus] ?? `its service failed with status ${exitStatus}` };
  if (recorded.length === 0) return { kind: 'not run', reason: 'no run is recorded' };
  return { kind: 'ran', errors: recorded.flatMap(([task, { errors }]) => errors.map((error) => `${task}: ${error}`)) };
}

export const observeTimerRun = async (plan: Plan, dirState: DirState): Promise<TimerRun> =>
  classifyTimerRun(await readServiceState(plan), await readUpkeepResults(dirState));

/** Has systemd run upkeep now, and returns the outcome. The caller must not hold DIR's lock. */
export async function runTimerNow(
  plan: Plan,
  { dirState, signal }: Pick<Session, 'dirState' | 'signal'>,
): Promise<TimerRun> {
  // Round down, because records have whole seconds. Earlier records prove nothing, since systemd may skip the service.
  const requestedAt = new Date(Math.floor(Date.now() / 1000) * 1000);
  await startService(plan);
  signal.throwIfAborted();
  return classifyTimerRun(
    { ...(await readServiceState(plan)), startedAt: requestedAt },
    await readUpkeepResults(dirState),
  );
}

export function notRunFinding(plan: Plan, reason: string): Finding {
  const selinux = existsSync('/sys/fs/selinux/enforce')
    ? '; with SELinux, keep Node.js, Quorate and the passphrase file outside /root and /home'
    : '';
  return {
    what: `${timerUnitName(plan)} has not run upkeep: ${reason}`,
    hint: `see ${serviceStatusCommand(plan)}${selinux}`,
  };
}
