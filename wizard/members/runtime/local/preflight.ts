// Gathers the facts for the preflight of members on this machine.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { restoredFolder } from '../../../dir/layout.js';
import { readMemberPid } from '../../../dir/pid-files.js';
import type { Session } from '../../../dir/session.js';
import type { Member, Plan } from '../../../plan/plan.js';
import { mapConcurrent } from '../../../util/concurrent.js';
import { engineFor } from '../../engine/engines.js';
import { requireReadableData } from '../../engine/restored-data.js';
import type { MinorChange, PreflightContext } from '../driver.js';
import { checkStarts, requireStartable } from '../start-preflight.js';
import { planWithCurrentAddresses } from './addresses.js';
import { ignoredSettingWarnings } from './ignored-settings.js';
import { unmountedDiskOf } from './member-data.js';
import { readStoredVersion } from './stored-version.js';
import { findUnpreparedData } from './unprepared-data.js';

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
  const { dir, report } = session;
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
  const verdict = await checkStarts(site, starts, (await planWithCurrentAddresses(plan, dir)).members, prepares);
  requireStartable(site, verdict);
  for (const warning of await ignoredSettingWarnings(plan, members)) report.warnOnce(warning);
  return verdict.change;
}
