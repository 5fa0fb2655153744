import { join } from 'node:path';
import type { Variables } from '#templates';
import { memberDataFolder, memberFolder } from '../../../dir/layout.ts';
import { localEtcdPath, type Member, type Plan } from '../../../plan/plan.ts';
import { engineFor } from '../../engine/engines.ts';
import { memberSettings } from '../member-settings.ts';
import type { LaunchCommand } from '../processes.ts';

/** The member's data folder; absolute if `dir` is. */
export const localDataFolder = (
  { cluster }: Plan,
  { name, dataDir }: Pick<Member, 'name' | 'dataDir'>,
  dir: string,
): string =>
  dataDir ?? (cluster.dataDir === undefined ? join(dir, memberDataFolder(name)) : join(cluster.dataDir, name));

/** Records `cluster.etcdPath` among a member's settings, so that a change restarts the member. etcd ignores it. */
export const etcdPathVariable = 'QUORATE_ETCD_PATH';

export function localSettings(plan: Plan, member: Member, dir: string): Variables {
  const files = join(dir, memberFolder(member.name));
  const data = localDataFolder(plan, member, dir);
  const settings = memberSettings(plan, member, { certificates: files, revocations: files, data, hasOwnHost: false });
  const path = localEtcdPath(plan);
  return path === undefined ? settings : { ...settings, [etcdPathVariable]: path };
}

/** Returns this process's environment without its ETCD_* variables, which every member would take as settings. */
const inherited = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value]) =>
      value === undefined || name.startsWith('ETCD_') ? [] : [[name, value]],
    ),
  );

/**
 * Returns the executable, arguments and environment that start a local member.
 * @param dir - The absolute path of DIR.
 * @throws {@link WizardError} `engine-missing` if the engine is not installed.
 */
export async function buildLaunchCommand(
  plan: Plan,
  member: Member,
  dir: string,
  settings: Variables = localSettings(plan, member, dir),
): Promise<LaunchCommand> {
  const { file, args } = await engineFor(plan).executable();
  return { file, args, environment: { ...inherited(), ...settings } };
}
