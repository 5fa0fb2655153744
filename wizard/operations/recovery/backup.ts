// Chooses and verifies the backup to recover from, before anything is changed.

import { createReadStream, createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { ClusterError } from '#cluster';
import { snapshotStatus, summarizeSnapshot } from '#cluster/snapshots';
import { ensureFolder, isFolder, listFolder, pathExists, privateMode } from '#pki';
import { WizardError } from '../../errors.js';
import { type AgeIdentity, decryptStream } from '../../packaging/age.js';
import { snapshotTime } from '../../store/snapshot-save.js';
import { clusterUpkeepPrefix, upkeepPrefix } from '../../store/upkeep-reports.js';
import { usageError } from '../../usage.js';
import { runFolder } from '../../workspace/layout.js';
import type { Workspace } from '../../workspace/workspace.js';

export interface VerifiedBackup {
  readonly path: string;
  /** Its decrypted copy, or the file itself. */
  readonly snapshot: string;
  readonly revision: number;
  readonly keys: number;
}

const plainName = (path: string): string => basename(path).replace(/\.age$/, '');
const decryptedPath = (dir: string): string => join(dir, runFolder, 'decrypted.db');

export const removeDecryptedBackup = (dir: string): Promise<void> => rm(decryptedPath(dir), { force: true });

async function verify(workspace: Workspace, path: string, identity: AgeIdentity | undefined): Promise<VerifiedBackup> {
  const { plan, dir, signal } = workspace;
  const { name } = plan.cluster;
  const snapshot = path.endsWith('.age') ? decryptedPath(dir) : path;
  if (snapshot !== path) {
    if (identity === undefined) throw usageError(`${path} is encrypted`, 'add --identity FILE, with your age key');
    await ensureFolder(join(dir, runFolder));
    await pipeline(
      decryptStream(createReadStream(path), identity, path),
      createWriteStream(snapshot, { mode: privateMode }),
      { signal },
    );
  }
  const { revision, keys, hasDigest } = await snapshotStatus(snapshot, { signal });
  if (!hasDigest) throw new WizardError('files-refused', `${path} is truncated: it has no checksum at its end`);
  const has = async (prefix: string): Promise<boolean> =>
    (await summarizeSnapshot(snapshot, prefix, { signal })).hasPrefix;
  const hasOtherName = /-\d{8}T\d{6}Z\.db$/.test(plainName(path)) && snapshotTime(name, plainName(path)) === undefined;
  if (hasOtherName || (!(await has(clusterUpkeepPrefix(name))) && (await has(upkeepPrefix))))
    throw new WizardError('files-refused', `${path} is a backup of a cluster other than ${name}`, {
      hint: 'to use it anyway: quorate snapshot restore FILE',
    });
  return { path, snapshot, revision, keys };
}

/**
 * @param place a backup, or a folder from which the cluster's newest backup is chosen. Never falls back to an older one
 * @throws WizardError `files-refused`, `usage`
 */
export async function chooseBackup(
  workspace: Workspace,
  place: string,
  identity: AgeIdentity | undefined,
): Promise<VerifiedBackup> {
  const { name } = workspace.plan.cluster;
  const names = (await isFolder(place)) ? await listFolder(place) : undefined;
  const own = names?.filter((each) => snapshotTime(name, plainName(each)) !== undefined).toSorted();
  const [path, older] = own === undefined ? [place] : own.toReversed().map((each) => join(place, each));
  if (path === undefined || (own === undefined && !(await pathExists(path))))
    throw new WizardError('files-refused', `there is no backup of ${name} at ${place}`, {
      hint: 'name a backup, or a folder with backups: quorate recover --backup PATH',
    });
  return verify(workspace, path, identity).catch((error: unknown) => {
    workspace.signal.throwIfAborted();
    if (!(error instanceof ClusterError || (error instanceof WizardError && error.hint === undefined))) throw error;
    const hint = older === undefined ? 'name another backup' : `use the one before: quorate recover --backup ${older}`;
    throw new WizardError('files-refused', error.message.replace(decryptedPath(workspace.dir), path), {
      cause: error,
      hint,
    });
  });
}
