import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Restored, type RestoreOrder, restoreSnapshot } from '#cluster/snapshots';
import { listFolder, makeFolder } from '#pki';
import { shellArgument } from '#templates';
import { memberSettings, peerUrl } from '../artifacts/member-settings.js';
import { dataFolder, memberData, restoredData, restoredFolder } from '../dir/layout.js';
import { aloneIn } from '../dir/lock.js';
import { WizardError } from '../errors.js';
import type { Member, Plan } from '../plan/plan.js';
import type { Session } from '../session.js';
import { findInPath } from './engine.js';

interface RestoreOptions
  extends Pick<RestoreOrder, 'file' | 'skipHashCheck' | 'bump'>,
    Pick<Session, 'dir' | 'signal'> {
  /** ` --dir DIR` if needed. */
  readonly flag: string;
  readonly progress: (done: number, whole: number) => void;
}

/** Members with their new data. */
type Targets = RestoreOrder['targets'];

/**
 * Makes the data of the plan's members in DIR from a snapshot. Members on this machine use it there; `deploy --restore` brings it to other
 * hosts.
 * @returns what the snapshot has; for members of etcd the tool that restored it
 * @throws WizardError `files-refused` if there is data · ClusterError, and like `restoreWithEtcd`
 */
export async function restorePlan(
  plan: Plan,
  options: RestoreOptions,
): Promise<{ readonly targets: Targets; readonly restored: Restored | string }> {
  const { dir, file, skipHashCheck, bump, signal } = options;
  await checkNoData(plan, options);
  const targets = plan.members.map(({ name }) => ({ name, dataDir: join(dir, restoredData(plan.cluster.run, name)) }));
  const flags = [
    ...(skipHashCheck ? ['--skip-hash-check'] : []),
    ...(bump > 0 ? ['--bump-revision', String(bump), '--mark-compacted'] : []),
  ];
  const members = plan.members.map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] }));
  return aloneIn(dir, { signal }, async () => {
    // Data that was not brought to its hosts, and can be made again.
    if (plan.cluster.run !== 'local') await rm(join(dir, restoredFolder), { recursive: true, force: true });
    const restored =
      plan.cluster.engine === 'etcd'
        ? await restoreWithEtcd(plan, options, flags)
        : await restoreSnapshot({ file, skipHashCheck, bump, token: plan.cluster.name, members, targets }, options);
    return { targets, restored };
  });
}

/** Refuses existing data of members on this machine, with what moves all of it away. */
async function checkNoData({ cluster, members }: Plan, { dir, flag }: RestoreOptions): Promise<void> {
  if (cluster.run !== 'local') return;
  const data = join(dir, dataFolder);
  for (const { name } of members) {
    const folder = join(dir, memberData(name));
    if ((await listFolder(folder)).length === 0) continue;
    // A mount point can't be moved: its own hint follows.
    if ((await stat(folder)).dev !== (await stat(data)).dev) continue;
    const [from, to] = [data, `${data}.before`].map(shellArgument);
    const hint = `stop the members and move their data away: quorate down${flag}; mv ${from} ${to}`;
    throw new WizardError('files-refused', `cannot restore into ${folder}: it is not empty`, { folder, hint });
  }
}

// Restores members of etcd with etcd's own tools.

const run = promisify(execFile);

/** etcdutl replaces etcdctl here from 3.5 on; since 3.6 etcdctl no longer restores. */
const tools = ['etcdutl', 'etcdctl'];

/** @param flags more of them for the tool. @throws WizardError engine-missing, files-refused, member-failed (with what the tool said), cancelled */
async function restoreWithEtcd(
  plan: Plan,
  { dir, file, signal }: RestoreOptions,
  flags: readonly string[],
): Promise<string> {
  const tool = await findTool();
  const targets = plan.members.map((member) => ({
    member,
    data: join(dir, restoredData(plan.cluster.run, member.name)),
  }));
  for (const { data } of targets) await checkFree(data);
  const made: { readonly beside: string; readonly data: string }[] = [];
  try {
    for (const { member, data } of targets) {
      // The whole data folder may have been moved away.
      await makeFolder(dirname(data));
      const beside = await mkdtemp(join(dirname(data), `.${basename(data)}.restoring-`));
      made.push({ beside, data });
      const args = ['snapshot', 'restore', file, ...identityFlags(plan, member, dir), ...flags];
      await restoreOne(tool, [...args, '--data-dir', join(beside, 'data')], signal);
    }
    await moveAll(made);
    return tool;
  } finally {
    for (const { beside } of made) await rm(beside, { recursive: true, force: true });
  }
}

/** Moves all folders or none: after a failure, those that were moved go back. */
async function moveAll(made: readonly { readonly beside: string; readonly data: string }[]): Promise<void> {
  const done: (typeof made)[number][] = [];
  try {
    for (const each of made) {
      await rename(join(each.beside, 'data'), each.data);
      done.push(each);
    }
  } catch (error) {
    for (const { beside, data } of done) await rename(data, join(beside, 'data'));
    throw error;
  }
}

function identityFlags(plan: Plan, member: Member, dir: string): readonly string[] {
  const settings = memberSettings(plan, member, dir);
  return [
    ...['--name', member.name],
    ...['--initial-cluster', settings.ETCD_INITIAL_CLUSTER ?? ''],
    ...['--initial-cluster-token', settings.ETCD_INITIAL_CLUSTER_TOKEN ?? ''],
    ...['--initial-advertise-peer-urls', settings.ETCD_INITIAL_ADVERTISE_PEER_URLS ?? ''],
  ];
}

async function restoreOne(tool: string, args: readonly string[], signal: AbortSignal): Promise<void> {
  const environment = Object.entries(process.env).filter(([name]) => !/^ETCD/.test(name));
  try {
    await run(tool, args, { signal, env: { ...Object.fromEntries(environment), ETCDCTL_API: '3' } });
  } catch (cause) {
    if (signal.aborted) throw new WizardError('cancelled', 'cancelled; nothing was restored', { cause });
    const said = String((cause as { stderr?: unknown }).stderr ?? '').trim();
    const words = said.split('\n').at(-1) || (cause instanceof Error ? cause.message : String(cause));
    throw new WizardError('member-failed', `${tool} failed: ${words}`, { tool, cause });
  }
}

async function findTool(): Promise<string> {
  for (const tool of tools) {
    const file = await findInPath(tool);
    if (file !== undefined) return file;
  }
  const hint = 'install one (Debian: apt install etcd-client), or set engine: included in the plan';
  throw new WizardError('engine-missing', 'the plan says engine: etcd, and neither etcdutl nor etcdctl is in PATH', {
    hint,
  });
}

async function checkFree(folder: string): Promise<void> {
  const found = await readdir(folder).catch(() => []);
  if (found.length === 0) return;
  const hint = `stop the member and move its data away: mv ${shellArgument(folder)} ${shellArgument(`${folder}.old`)}`;
  throw new WizardError('files-refused', `${folder} is not empty, and is not overwritten`, { folder, hint });
}
