import { resolve } from 'node:path';
import { idText } from '#cluster';
import { type Restored, type RestoreOrder, readMemberDataConfig, restoreSnapshot } from '#cluster/snapshots';
import { isDeployed } from '../../../deploy/deployed.js';
import { type ExitCode, exitCodes } from '../../../errors.js';
import { restorePlan } from '../../../run/restore.js';
import { counted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import type { Terminal } from '../../terminal.js';
import type { Context, Given } from '../command.js';
import { readPlan } from '../plan-file.js';

type Wanted = Pick<RestoreOrder, 'file' | 'skipHashCheck' | 'bump'>;

/** `quorate snapshot restore` */
export async function snapshotRestore(context: Context, given: Given): Promise<ExitCode> {
  const { terminal, dir, flag, signal } = context;
  const wanted = {
    ...{ file: resolve(String(given.file)), skipHashCheck: given.skipHashCheck === true },
    bump: bumpOf(given),
  };
  const progress = (done: number, whole: number): void =>
    terminal.progress(`restoring: ${Math.floor((100 * done) / Math.max(1, whole))} %`);
  if (typeof given.dataDir === 'string') {
    const order = memberOrder(given, wanted);
    sayRestored(terminal, given, order.targets, await restoreSnapshot(order, { signal, progress }));
    return exitCodes.done;
  }
  const plan = await readPlan(context);
  const { targets, restored } = await restorePlan(plan, { ...wanted, dir, flag, signal, progress });
  sayRestored(terminal, given, targets, restored);
  const agreed = given.yes === true ? ['--yes'] : [];
  if ((agreed.length > 0 || terminal.interactive) && (await isDeployed(plan, dir)))
    return context.run(['deploy', '--restore', ...agreed]);
  terminal.say(`next: quorate ${plan.cluster.run === 'local' ? 'up --detach' : 'deploy --restore'}${flag}`);
  return exitCodes.done;
}

/** @param restored what the snapshot has, or the tool of etcd that restored it */
function sayRestored(
  terminal: Terminal,
  { json }: Given,
  order: RestoreOrder['targets'],
  restored: Restored | string,
): void {
  const targets = order.map(({ name, dataDir }) => ({ name, dataDir }));
  if (json !== true) for (const { name, dataDir } of targets) terminal.result(`${name}  ${dataDir}`);
  if (typeof restored === 'string') {
    if (json === true) terminal.json({ tool: restored, restored: targets });
    terminal.say(`restored by ${restored}`);
    return;
  }
  const { clusterId, members, ...state } = restored;
  const ids = { clusterId: idText(clusterId), members: members.map(({ id, name }) => ({ id: idText(id), name })) };
  if (json === true) terminal.json({ ...state, ...ids, restored: targets });
  terminal.say(summary(restored));
  if (!restored.authEnabled)
    terminal.warn('auth is disabled in this snapshot; once the cluster runs, quorate bootstrap enables it');
}

const summary = ({ revision, changes, leases, users, roles, authEnabled }: Restored): string =>
  [
    ...[`revision ${revision}`, counted(changes, 'key change'), counted(leases, 'lease')],
    ...[counted(users, 'user'), counted(roles, 'role'), `auth ${authEnabled ? 'enabled' : 'disabled'}`],
  ].join(', ');

const memberFlags = {
  name: 'name',
  dataDir: 'data-dir',
  walDir: 'wal-dir',
  initialCluster: 'initial-cluster',
  initialClusterToken: 'initial-cluster-token',
  initialAdvertisePeerUrls: 'initial-advertise-peer-urls',
} as const;

/** Restores a single member. Its flags are parsed and checked as by `serve`. */
function memberOrder(given: Given, wanted: Wanted): RestoreOrder {
  const flags = Object.entries(memberFlags).flatMap(([option, flag]) => {
    const value = given[option];
    return typeof value === 'string' ? [`--${flag}=${value}`] : [];
  });
  const { name: own, walDir, ...config } = readMemberDataConfig(flags);
  return {
    ...wanted,
    token: config.initialClusterToken,
    members: config.initialCluster.map(({ name, urls }) => ({ name, peerUrls: urls.map(({ text }) => text) })),
    targets: [
      { name: own, dataDir: resolve(config.dataDir), ...(walDir === undefined ? {} : { walDir: resolve(walDir) }) },
    ],
  };
}

/** Reads the two options, which only make sense together. They are named as in etcdutl. */
function bumpOf({ bumpRevision, markCompacted }: Given): number {
  if (bumpRevision === undefined && markCompacted !== true) return 0;
  if (bumpRevision === undefined || markCompacted !== true)
    throw usage(
      '--bump-revision and --mark-compacted need each other',
      'use both or none: otherwise watching clients could miss changes',
    );
  const bump = Number(bumpRevision);
  if (/^\d{1,15}$/.test(String(bumpRevision)) && bump > 0) return bump;
  throw usage(`--bump-revision ${String(bumpRevision)}: must be a whole number above 0`);
}
