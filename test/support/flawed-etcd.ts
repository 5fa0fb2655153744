// Debian's etcd does not enforce all permissions, so a new cluster gets it only if the plan names its version. With a
// fixed etcd first in PATH, plans name none.

import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { versionWarnings } from '../../wizard/members/engine/etcd-flaws.ts';
import { etcdPath } from './etcd-path.ts';
import { answer, type Pane } from './tmux.ts';

const versions = new Map<string, string>();

/** Empty if there is no such binary. */
export const versionOfEtcd = (binary = etcdPath): string =>
  versions.getOrInsertComputed(binary, () => {
    const { stdout } = spawnSync(binary, ['--version'], { encoding: 'utf8' });
    return /Version: (\S+)/.exec(stdout ?? '')?.[1] ?? '';
  });

/** The version of an etcd binary, if a plan has to name it. */
export const flawedEtcd = (binary = etcdPath): string | undefined =>
  versionWarnings(versionOfEtcd(binary)).length > 0 ? versionOfEtcd(binary) : undefined;

/** The fields of `cluster` that select an engine. */
export function engineFields<Engine extends string>(engine: Engine): { engine: Engine; etcdVersion?: string } {
  const etcdVersion = engine === 'etcd' ? flawedEtcd() : undefined;
  return etcdVersion === undefined ? { engine } : { engine, etcdVersion };
}

/** The same fields for a plan in flow style: `engine: etcd, etcdVersion: 3.4.23`. */
export const engineText = (engine: string): string =>
  Object.entries(engineFields(engine))
    .map(([name, value]) => `${name}: ${value}`)
    .join(', ');

/** The options with which `init` and `apply` accept the etcd in PATH. */
export function acceptEtcd(engine = 'etcd'): readonly string[] {
  const { etcdVersion } = engineFields(engine);
  return etcdVersion === undefined ? [] : ['--set', `cluster.etcdVersion=${etcdVersion}`];
}

/** Answers the wizard's question about a flawed etcd, if it will be asked. */
export async function confirmFlawedEtcd(pane: Pane, timeoutMs?: number): Promise<void> {
  if (flawedEtcd() === undefined) return;
  await pane.shows(/anyway\?\s+(\(y\/N\)|\[yes or no.*\]:)\s*$/, timeoutMs);
  answer(pane, 'y');
}

/** Undoes `engineText`. */
export const withoutEtcdVersion = (plan: string): string => plan.replace(/(?<=engine: etcd), etcdVersion: [\d.]+/, '');

/** Changes the version that a plan with `engineText` names, or removes it. */
export async function nameEtcd(dir: string, version: string | undefined): Promise<void> {
  const file = join(dir, 'quorate.yaml');
  const plan = withoutEtcdVersion(await readFile(file, 'utf8'));
  await writeFile(file, version === undefined ? plan : plan.replace('engine: etcd', `$&, etcdVersion: ${version}`));
}
