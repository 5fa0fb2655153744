// Keeps what a local member ran with while it is restarted, so that a failed restart can be undone.

import { isDeepStrictEqual } from 'node:util';
import { readMemberPid } from '../../../dir/pid-files.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import type { LaunchCommand } from '../processes.ts';
import { keepProgram, readLaunch } from './last-launch.ts';
import { buildLaunchCommand } from './launch.ts';
import { lastingSettings } from './start-record.ts';

export interface Fallback {
  /** What the restart changes. A new release may come with new settings. */
  readonly change: 'release' | 'settings';
  readonly command: LaunchCommand;
}

/** A member that moves can't go back, because its certificates and its peers have the new address. */
const isLocation = (name: string): boolean => /^ETCD_([A-Z_]*ADVERTISE_|DATA_DIR$)/.test(name);

/**
 * Call it while the member runs. Returns undefined if the restart changes nothing that can be undone.
 * @param next - The command that the member is restarted with.
 */
export async function prepareFallback(
  plan: Plan,
  member: Member,
  dir: string,
  next: LaunchCommand,
): Promise<Fallback | undefined> {
  const pid = await readMemberPid(dir, member.name);
  if (pid === undefined) return undefined;
  const planned = Object.fromEntries(lastingSettings(next.environment));
  const settings = (await readLaunch(dir, member.name))?.settings ?? planned;
  if (Object.keys(planned).some((name) => isLocation(name) && planned[name] !== settings[name])) return undefined;
  const file = plan.cluster.engine === 'etcd' ? await keepProgram(dir, member.name, pid, next.file) : undefined;
  if (file === undefined && isDeepStrictEqual(settings, planned)) return undefined;
  const command = await buildLaunchCommand(plan, member, dir, settings);
  return file === undefined ? { change: 'settings', command } : { change: 'release', command: { ...command, file } };
}
