import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mapConcurrent } from '../../concurrent.js';
import { WizardError } from '../../errors.js';
import type { Plan } from '../../plan/plan.js';
import { replacingMark, restoredFolder, runFolder } from '../../workspace/layout.js';
import type { Target } from './survey.js';

// `quorate snapshot restore` makes the data of a new cluster in DIR. Here it reaches the hosts.

/** @throws WizardError `usage`: members with old data would be another cluster than those with restored data */
export function refusePart({ members }: Plan, targets: readonly Target[]): void {
  const restored = targets.filter(({ tasks }) => tasks.data);
  if (restored.length === 0 || restored.length === members.length) return;
  const hint = 'quorate deploy, without names; quorate snapshot restore makes data for all members';
  throw new WizardError('usage', 'a restored snapshot replaces the data of all members at once', { hint });
}

/**
 * Copies the data while the members still run, stops all, and puts it in place. The present data is moved aside on each host. If this is
 * interrupted, the next run begins again.
 */
export async function bringRestoredData(
  targets: readonly Target[],
  { dir, progress }: { readonly dir: string; readonly progress: (text: string) => void },
): Promise<void> {
  const restored = targets.filter(({ tasks }) => tasks.data);
  if (restored.length === 0) return;
  await mapConcurrent(restored, async ({ member, runner }) => {
    progress(`${member.name}: copying the restored data`);
    const tar = spawn('tar', ['-czf', '-', '-C', join(dir, restoredFolder, member.name), '.'], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const packed = once(tar, 'close');
    await runner.run('receive_data', [], tar.stdout);
    const [code] = await packed;
    if (code !== 0) throw new WizardError('files-refused', `the restored data of ${member.name} can't be read whole`);
  });
  // Half of the members with old data, and half with restored data, must never be started together.
  await writeFile(join(dir, replacingMark), '');
  await mapConcurrent(restored, ({ runner }) => runner.run('stop'));
  await mapConcurrent(restored, ({ runner }) => runner.run('use_data'));
  // In one step: a part of the data must not be taken for all of it.
  const done = join(dir, runFolder, 'restored-data');
  await rm(done, { recursive: true, force: true });
  await rename(join(dir, restoredFolder), done);
  await rm(done, { recursive: true });
}
