// Gathers the facts for the preflight of members on this machine.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { restoredFolder } from '../../dir/layout.js';
import type { Session } from '../../dir/session.js';
import { engineFor } from '../../engine/engines.js';
import { requireReadableData } from '../../engine/restored-data.js';
import type { Member, Plan } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import { requireStartable } from '../start-preflight.js';
import { planWithCurrentAddresses } from './addresses.js';
import { ignoredSettingWarnings } from './ignored-settings.js';
import { unmountedDiskOf } from './member-data.js';

/**
 * Checks that these members can start with the engine that is installed now.
 * @throws {@link WizardError} `engine-missing`, `files-refused` or `member-failed` if they can't.
 */
export async function requireLocalStart(session: Session, plan: Plan, members: readonly Member[]): Promise<void> {
  const { dir, report } = session;
  const [first] = members;
  if (first === undefined) return;
  const engine = engineFor(plan);
  const { file } = await engine.executable();
  const [runs, version] = await Promise.all([engine.runsLocally(), engine.localVersion()]);
  const staged = join(dir, restoredFolder, first.name);
  const isRestore = await pathExists(staged);
  if (isRestore) await requireReadableData(engine, staged, version);
  const program = { name: file, runs, version: isRestore ? undefined : version };
  const starts = await mapConcurrent(members, async (member) => ({
    member,
    program,
    unmountedDisk: await unmountedDiskOf(plan, dir, member),
  }));
  await requireStartable({ ...session, plan }, starts, (await planWithCurrentAddresses(plan, dir)).members);
  for (const warning of await ignoredSettingWarnings(plan, members)) report.warnOnce(warning);
}
