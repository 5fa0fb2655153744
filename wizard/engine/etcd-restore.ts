// Restores members of etcd with etcd's own tools.

import { execFile } from 'node:child_process';
import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  checkTargetsEmpty,
  missingDigestError,
  populateDataDirs,
  type SnapshotRestoreOptions,
  type SnapshotSummary,
  writeBumpedSnapshot,
} from '#cluster/snapshots';
import { WizardError } from '../errors.js';
import { findInPath } from '../find-in-path.js';

const run = promisify(execFile);

/** etcdutl replaces etcdctl here from 3.5 on; since 3.6 etcdctl no longer restores. */
const tools = ['etcdutl', 'etcdctl'];

/**
 * @returns the path of the tool
 * @throws WizardError engine-missing, member-failed (with the tool's message), cancelled · ClusterError as `restoreSnapshot`
 */
export async function restoreWithEtcd(
  order: SnapshotRestoreOptions,
  summary: SnapshotSummary,
  signal: AbortSignal,
): Promise<string> {
  const tool = await findTool();
  await checkTargetsEmpty(order.targets);
  if (!summary.hasDigest && !order.skipHashCheck) throw missingDigestError(order.file);
  await populateDataDirs(order.targets, async (folders) => {
    // etcdctl 3.4 has no --bump-revision, so every version gets a copy in which the revision is already raised.
    const bumped = order.bump > 0 ? join(folders[0]?.dataDir ?? '', 'bumped.db') : undefined;
    if (bumped !== undefined) await writeBumpedSnapshot(order.file, bumped, summary.revision + order.bump, { signal });
    for (const { name, dataDir, walDir } of folders) {
      // The tool requires a folder that does not exist yet.
      const output = join(dataDir, 'output');
      const args = ['snapshot', 'restore', bumped ?? order.file, ...flagsOf(order, name), '--data-dir', output];
      await runTool(tool, args, signal);
      if (walDir !== undefined) {
        await cp(join(output, 'member', 'wal'), walDir, { recursive: true });
        await rm(join(output, 'member', 'wal'), { recursive: true });
      }
      await rename(join(output, 'member'), join(dataDir, 'member'));
      await rm(output, { recursive: true });
    }
    if (bumped !== undefined) await rm(bumped);
  });
  return tool;
}

function flagsOf({ members, token, skipHashCheck }: SnapshotRestoreOptions, own: string): readonly string[] {
  const cluster = members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`));
  const urls = members.find(({ name }) => name === own)?.peerUrls ?? [];
  return [
    `--name=${own}`,
    `--initial-cluster=${cluster.join(',')}`,
    `--initial-cluster-token=${token}`,
    `--initial-advertise-peer-urls=${urls.join(',')}`,
    ...(skipHashCheck ? ['--skip-hash-check'] : []),
  ];
}

async function runTool(tool: string, args: readonly string[], signal: AbortSignal): Promise<void> {
  const environment = Object.entries(process.env).filter(([name]) => !/^ETCD/.test(name));
  try {
    await run(tool, args, { signal, env: { ...Object.fromEntries(environment), ETCDCTL_API: '3' } });
  } catch (cause) {
    if (signal.aborted) throw new WizardError('cancelled', 'cancelled; nothing was restored', { cause });
    const stderr = String((cause as { stderr?: unknown }).stderr ?? '').trim();
    const message = stderr.split('\n').at(-1) || (cause instanceof Error ? cause.message : String(cause));
    throw new WizardError('member-failed', `${tool} failed: ${message}`, { tool, cause });
  }
}

async function findTool(): Promise<string> {
  for (const tool of tools) {
    const file = await findInPath(tool);
    if (file !== undefined) return file;
  }
  const hint = 'install one (Debian: apt install etcd-client), or set engine: included in the plan';
  throw new WizardError('engine-missing', 'restoring for etcd requires etcdutl or etcdctl, and neither is in PATH', {
    hint,
  });
}
