import { existsSync } from 'node:fs';
import { access, constants, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { quote as shellWord } from 'shlex';
import type { InitialMember, MemberConfig } from '../../config/index.ts';
import { ClusterError, isDiskFull } from '../../errors.ts';
import type { Logger } from '../../logger.ts';
import { type ClusterId, clusterId, formatHexId, type MemberId, memberId } from '../../numbers.ts';

/** The file that records the cluster token if the log's identity lacks it; see `recoverClusterToken`. */
export const clusterTokenPath = (root: string): string => join(root, 'cluster-token.json');

export const encodeClusterToken = (found: MemberIdentity, token: string | undefined): string =>
  JSON.stringify({ cluster: formatHexId(found.clusterId), token });

/** The folders in `--data-dir`. The log may be elsewhere (`--wal-dir`). */
export interface DataDir {
  readonly root: string;
  readonly log: string;
  readonly store: string;
  readonly snapshots: string;
}

/** The member that the data belongs to; stored in the log's first segment. */
export interface MemberIdentity {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly name: string;
  /** --initial-cluster-token; missing if the log's identity lacks it. */
  readonly token?: string;
  /** The data id, see DataIdCheck. Absent in some data, such as what a restore has created. */
  readonly data?: string;
}

export const dataDir = (root: string, log?: string): DataDir => ({
  root,
  log: log ?? join(root, 'log'),
  store: join(root, 'store'),
  snapshots: join(root, 'snapshots'),
});

/**
 * Creates the folders with mode 0700.
 * @throws {@link ClusterError} `data-dir-refused` when they cannot be created or written
 */
export async function createDataDir({ root, store, snapshots }: DataDir): Promise<void> {
  try {
    for (const folder of [root, store, snapshots]) await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(root, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw refused(root, cause);
  }
}

const reasons: Readonly<Record<string, string>> = {
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  EROFS: 'the file system is read-only',
  // Node's error for `mkdir -p` on a read-only file system.
  ENOENT: 'it cannot be created; is the file system mounted read-only?',
  ENOTDIR: 'part of the path is not a folder',
  EEXIST: 'the path exists and is not a folder',
};

function refused(root: string, cause: unknown): ClusterError {
  const { code = '', message } = cause as NodeJS.ErrnoException;
  if (isDiskFull(cause)) {
    const hint = 'free disk space there; no data is lost';
    return new ClusterError('disk-full', `no space for the data directory ${root}`, { root, cause, hint });
  }
  const what = `cannot use the data directory ${root}: ${reasons[code] ?? message}`;
  const hint = '--data-dir must be a folder that this user can read and write';
  return new ClusterError('data-dir-refused', what, { root, code, cause, hint });
}

export const encodeIdentity = (identity: MemberIdentity): Uint8Array =>
  Buffer.from(
    JSON.stringify({
      cluster: formatHexId(identity.clusterId),
      member: formatHexId(identity.memberId),
      name: identity.name,
      token: identity.token,
      data: identity.data,
    }),
  );

export function decodeIdentity(bytes: Uint8Array): MemberIdentity {
  const { cluster, member, name, token, data } = JSON.parse(Buffer.from(bytes).toString()) as Record<string, string>;
  const ids = { clusterId: clusterId(BigInt(`0x${cluster}`)), memberId: memberId(BigInt(`0x${member}`)) };
  return {
    ...ids,
    name: name ?? '',
    ...(token === undefined ? {} : { token }),
    ...(data === undefined ? {} : { data }),
  };
}

/**
 * Checks that the data belongs to this member: its name and cluster token must equal those in the flags. Ids are not
 * compared, because flags only determine them when the cluster is created.
 * @param found - the identity in the data. It has no token if none could be proven; see `recoverClusterToken`
 * @throws {@link ClusterError} `data-dir-refused` when the data belongs to another member or cluster
 */
export function checkDataDirMember(found: MemberIdentity, mine: MemberIdentity, root: string): void {
  const isCluster = found.token === mine.token;
  if (found.name !== mine.name || !isCluster) throw anothers(found, mine, isCluster ? 'member' : 'cluster', root);
}

/** @throws {@link ClusterError} `data-dir-refused` when the data belongs to another member or cluster */
export function checkIdentity(bytes: Uint8Array, mine: MemberIdentity, root: string): void {
  const found = decodeIdentity(bytes);
  if (found.clusterId === mine.clusterId && found.memberId === mine.memberId) return;
  throw anothers(found, mine, found.clusterId === mine.clusterId ? 'member' : 'cluster', root);
}

function anothers(
  found: MemberIdentity,
  mine: MemberIdentity,
  whose: 'member' | 'cluster',
  root: string,
): ClusterError {
  const cluster = formatHexId(found.clusterId);
  const member = formatHexId(found.memberId);
  const compare =
    'compare --data-dir, --name, --initial-cluster and --initial-cluster-token with the values that the data was created with';
  const record = `echo ${shellWord(encodeClusterToken(found, mine.token))} >${shellWord(clusterTokenPath(root))}`;
  const isUnproven = found.token === undefined && found.name === mine.name;
  return new ClusterError(
    'data-dir-refused',
    `${root} contains the data of another ${whose}: member ${found.name} (${member}) of cluster ${cluster}; ` +
      `this member is ${mine.name} (${formatHexId(mine.memberId)}) of cluster ${formatHexId(mine.clusterId)}`,
    {
      root,
      found: { cluster, member, name: found.name },
      hint: isUnproven
        ? `${compare}; if only the peer URLs have changed since, confirm the token as the member's user: ${record}`
        : compare,
    },
  );
}

type Own = Pick<
  MemberConfig,
  'name' | 'walDir' | 'initialCluster' | 'initialClusterToken' | 'advertisePeerUrls' | 'dataDir'
>;

/** Location of etcd's database in its data directory, and in the folder `member` that is sometimes passed instead. */
const etcdFiles = ['member/snap/db', 'snap/db'];

/**
 * Refuses to create an empty store in a data directory of etcd, because to clients all data would seem lost. A member
 * that already has its own data there continues with it.
 * @throws {@link ClusterError} `data-dir-refused`, with the command that imports the data
 */
export function checkForEtcdData({ root, log, store }: DataDir, config: Own, logger: Logger): void {
  const file = etcdFiles.find((name) => existsSync(join(root, name)));
  if (file === undefined) return;
  if (existsSync(log) || existsSync(join(store, 'data.mdb'))) {
    logger.warn('the data directory also contains data of etcd, which is ignored', { file: join(root, file) });
    return;
  }
  const hint = `import it${config.initialCluster.length > 1 ? ', from the same file on all hosts' : ''}: ${importCommand(root, file, config)}`;
  throw new ClusterError('data-dir-refused', `${root} contains data of etcd`, { root, file, hint });
}

function importCommand(root: string, file: string, config: Own): string {
  const moved = `${root.replace(/\/+$/, '')}.etcd`;
  const options: readonly (readonly [flag: string, value: string | undefined])[] = [
    ['--engine', 'included'],
    ['--data-dir', root],
    ['--wal-dir', config.walDir],
    ['--name', config.name],
    ['--initial-cluster', config.initialCluster.map(textOf).join(',')],
    ['--initial-cluster-token', config.initialClusterToken],
    ['--initial-advertise-peer-urls', config.advertisePeerUrls.map(({ text }) => text).join(',')],
  ];
  const given = options.flatMap(([flag, value]) => (value === undefined ? [] : [flag, shellWord(value)]));
  const restore = [
    'quorate snapshot restore',
    shellWord(join(moved, file)),
    '--skip-hash-check --keep-users',
    ...given,
  ].join(' ');
  return `mv ${shellWord(root)} ${shellWord(moved)} && ${restore}`;
}

const textOf = ({ name, urls }: InitialMember): string => urls.map(({ text }) => `${name}=${text}`).join(',');
