import { readFile, rename, writeFile } from 'node:fs/promises';
import { type Disk, syncPath } from '../../disk.ts';
import { ClusterError } from '../../errors.ts';
import { Log } from '../../log/log.ts';
import { formatHexId, type MemberId } from '../../numbers.ts';
import { clusterTokenPath, type DataDir, encodeClusterToken, type MemberIdentity } from '../data/folder.ts';

// Earlier versions did not store the cluster token in the log's identity, notably when they restored a snapshot. The id
// of a founding member is a hash of its peer URLs and the token, so one founder that is still in --initial-cluster
// proves the token. It is then recorded, because all founders may be replaced or moved later.

interface Configured {
  readonly token: string;
  /** The ids that the members of --initial-cluster would have as founders with this token. */
  readonly memberIds: readonly MemberId[];
}

/**
 * Adds the token to an identity that lacks it, if it was recorded or can be proven.
 * @throws {@link ClusterError} `data-dir-refused` when the record is damaged; `log-damaged`
 */
export async function recoverClusterToken(
  found: MemberIdentity,
  configured: Configured,
  dir: DataDir,
  disk: Disk,
): Promise<MemberIdentity> {
  if (found.token !== undefined) return found;
  const recorded = await readToken(dir.root, found);
  if (recorded !== undefined) return { ...found, token: recorded };
  const { token, memberIds } = configured;
  const isProven =
    memberIds.includes(found.memberId) || (await votersOf(dir, disk)).some((id) => memberIds.includes(id));
  if (!isProven) return found;
  const path = clusterTokenPath(dir.root);
  await writeFile(`${path}.new`, `${encodeClusterToken(found, token)}\n`, { mode: 0o600, flush: true });
  await rename(`${path}.new`, path);
  await syncPath(dir.root);
  return { ...found, token };
}

async function votersOf(dir: DataDir, disk: Disk): Promise<readonly MemberId[]> {
  const log = await Log.open(disk, dir.log);
  const { voters } = log.mark().membership;
  await log.close();
  return voters;
}

async function readToken(root: string, found: MemberIdentity): Promise<string | undefined> {
  const path = clusterTokenPath(root);
  try {
    const { cluster, token } = JSON.parse(await readFile(path, 'utf8')) as Record<string, unknown>;
    if (typeof token !== 'string') throw new TypeError('it has no token');
    return cluster === formatHexId(found.clusterId) ? token : undefined;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    const hint = 'delete that file, then start the member again';
    throw new ClusterError('data-dir-refused', `${path} is unreadable`, { path, cause, hint });
  }
}
