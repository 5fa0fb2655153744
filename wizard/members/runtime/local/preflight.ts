// Gathers the facts for the preflight of members on this machine.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { restoredFolder } from '../../../dir/layout.ts';
import { readMemberPid } from '../../../dir/pid-files.ts';
import type { Session } from '../../../dir/session.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { engineFor } from '../../engine/engines.ts';
import { requireReadableData } from '../../engine/restored-data.ts';
import type { MinorChange, PreflightContext } from '../driver.ts';
import { checkStarts, requireStartable } from '../start-preflight.ts';
import { planWithCurrentAddresses } from './addresses.ts';
import { ignoredSettingWarnings } from './ignored-settings.ts';
import { unmountedDiskOf } from './member-data.ts';
import { readStoredVersion } from './stored-version.ts';
import { findUnpreparedData } from './unprepared-data.ts';

/**
 * Checks that these members can start with the engine that is installed now.
 * @returns The change of version that has to be prepared first.
 * @throws {@link WizardError} `engine-missing`, `files-refused` or `member-failed` if they can't.
 */
export async function requireLocalStart(
  session: Session,
  plan: Plan,
  members: readonly Member[],
  { prepares = 'upgrades', joining = [] }: Partial<Pick<PreflightContext, 'prepares' | 'joining'>> = {},
): Promise<MinorChange | undefined> {
  const { dir, dirState, report } = session;
  const [first] = members;
  if (first === undefined) return undefined;
  const engine = engineFor(plan);
  const { file } = await engine.executable();
  const [runs, version] = await Promise.all([engine.runsLocally(), engine.localVersion()]);
  const staged = join(dir, restoredFolder, first.name);
  const isRestore = await pathExists(staged);
  if (isRestore) await requireReadableData(engine, staged, version);
  const program = { name: file, runs, version };
  const isUnprepared = async ({ name }: Member): Promise<boolean> =>
    !isRestore && !joining.includes(name) && (prepares === 'none' || (await readMemberPid(dir, name)) === undefined);
  const starts = await mapConcurrent(members, async (member) => ({
    member,
    program,
    isRestored: isRestore,
    stored: await readStoredVersion(plan, dir, member),
    unmountedDisk: await unmountedDiskOf(plan, dir, member),
    unprepared: (await isUnprepared(member)) ? await findUnpreparedData(plan, dir, member, program.version) : undefined,
  }));
  const site = { ...session, plan };
  const verdict = await checkStarts(site, starts, (await planWithCurrentAddresses(plan, dirState)).members, prepares);
  requireStartable(site, verdict);
  for (const warning of await ignoredSettingWarnings(plan, members)) report.warnOnce(warning);
  return verdict.change;
}
