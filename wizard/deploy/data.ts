import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { EtcdClient, MemberInfo } from '#cluster';
import { hostDataFolder } from '../artifacts/member-settings.js';
import { mapAtOnce } from '../at-once.js';
import { replacingMark, restoredFolder, runFolder } from '../dir/layout.js';
import { WizardError } from '../errors.js';
import type { Member, Plan } from '../plan/plan.js';
import { liveMember, type Patience, patiently } from '../run/live-members.js';
import { majorityOf } from '../run/member-faults.js';
import type { Target } from './survey.js';

/** Whether the member was added to the cluster and never ran. */
export function isNew(live: readonly MemberInfo[], member: Member): boolean {
  const found = liveMember(live, member);
  return found?.name === '' && found.learner;
}

/**
 * Refuses to start members whose data is gone. As new ones, they could begin another cluster without the data that the others have.
 * @param before the members that ran on their hosts
 * @throws WizardError `host-unfit`
 */
export async function refuseLost(
  { cluster, members }: Plan,
  targets: readonly Target[],
  before: ReadonlySet<string>,
  client: EtcdClient,
  patience: Patience,
): Promise<void> {
  const empty = targets.filter(
    ({ member, facts, tasks }) => before.has(member.name) && facts.data.length === 0 && !tasks.data,
  );
  if (empty.length === 0) return;
  let live: readonly MemberInfo[] = [];
  const isListed = async (): Promise<boolean> => {
    live = await client.memberList({ signal: patience.signal });
    return true;
  };
  // Without an answer, none of them can have been added.
  await patiently(isListed, async () => undefined, patience).catch(() => patience.signal.throwIfAborted());
  const lost = empty.flatMap(({ member }) => (isNew(live, member) ? [] : [member.name]));
  if (lost.length === 0) return;
  const others = members.flatMap(({ name }) => (lost.includes(name) ? [] : [name]));
  const hint =
    others.length >= majorityOf(members.length)
      ? `quorate deploy ${others.join(' ')}; then quorate member replace ${lost[0]}`
      : 'quorate snapshot restore FILE brings a backup; for a new, empty cluster: quorate deploy --remove, then quorate deploy';
  const what = `the data of ${lost.join(', ')} is gone: ${hostDataFolder(cluster.engine)} is empty there; nothing was changed`;
  throw new WizardError('host-unfit', what, { lost, hint });
}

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
  await mapAtOnce(restored, async ({ member, runner }) => {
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
  await mapAtOnce(restored, ({ runner }) => runner.run('stop'));
  await mapAtOnce(restored, ({ runner }) => runner.run('use_data'));
  // In one step: a part of the data must not be taken for all of it.
  const done = join(dir, runFolder, 'restored-data');
  await rm(done, { recursive: true, force: true });
  await rename(join(dir, restoredFolder), done);
  await rm(done, { recursive: true });
}
