import { cp } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { SnapshotStatus } from '#cluster/snapshots';
import { findProcessesByEnv } from '../../../dir/process-identity.ts';
import { writeSnapshot } from '../../../members/client/snapshot-save.ts';
import { enginesByName } from '../../../members/engine/engines.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { withTemporaryFolder } from '../../../util/resources.ts';
import type { HostInstallation } from './installation.ts';

/**
 * Saves a snapshot from the data folder of a stopped member. It works on a copy, because root must leave no files in
 * the data folder. It throws `busy` if the member's process is running, or `files-refused` if the folder has no data.
 */
export async function saveSnapshotFromDataDir(
  { engine, dataFolder, member }: HostInstallation,
  target: Parameters<typeof writeSnapshot>[2],
): Promise<SnapshotStatus> {
  const requireStopped = async (): Promise<void> => {
    if ((await findProcessesByEnv('ETCD_DATA_DIR', [dataFolder])).length === 0) return;
    throw new WizardError('busy', `${member} runs, but does not serve`, {
      hint: 'stop its unit with systemctl, then run the same command again',
    });
  };
  await requireStopped();
  if (!(await enginesByName[engine].hasData(dataFolder)))
    throw new WizardError('files-refused', `${dataFolder} has no data`);
  return withTemporaryFolder(
    async (copy) => {
      await cp(dataFolder, copy, {
        recursive: true,
        filter: (path) => !/^(retired-.*|restored|lost\+found|wal)$/.test(basename(path)),
      });
      await requireStopped();
      return await writeSnapshot(enginesByName[engine].snapshotOfData(copy, copy), dataFolder, target);
    },
    join(dirname(target.path), '.quorate-'),
  );
}
