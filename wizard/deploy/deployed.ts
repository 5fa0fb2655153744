// What `quorate deploy` brought to which host, so that later changes can be told from what is there already.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { publicMode, readTextIfPresent, replaceFile } from '#pki';
import { memberFiles, memberTree, runFolder } from '../dir/layout.js';
import { parseJson } from '../input.js';
import type { Member, Plan } from '../plan/plan.js';
import { treeDigests } from './tree.js';

const shape = z.record(z.string(), z.string());

export const deployedRecord = (dir: string): string => join(dir, runFolder, 'deployed.json');

const read = async (dir: string): Promise<Readonly<Record<string, string>>> =>
  parseJson(shape, await readTextIfPresent(deployedRecord(dir))) ?? {};

/** One hash of all that matters to a member that has run before. */
async function stateOf(dir: string, { name }: Member): Promise<string> {
  const digests = await treeDigests(dir, name);
  const whole = createHash('sha256');
  for (const path of [...digests.keys()].sort()) {
    const file = basename(path);
    // Only for a member's first start.
    if (file === memberFiles.access) continue;
    if (file !== memberFiles.environment) whole.update(`${path} ${digests.get(path)}\n`);
    else whole.update((await readFile(join(dir, memberTree(name), path), 'utf8')).replace(/^ETCD_INITIAL_.*\n/gm, ''));
  }
  return whole.digest('hex');
}

export async function recordDeployed(dir: string, members: readonly Member[]): Promise<void> {
  const states = await Promise.all(members.map(async (member) => [member.name, await stateOf(dir, member)] as const));
  const record = { ...(await read(dir)), ...Object.fromEntries(states) };
  await replaceFile(deployedRecord(dir), `${JSON.stringify(record, undefined, 2)}\n`, publicMode);
}

/** The names of members that `quorate deploy` has started on their hosts. */
export const deployedMembers = async (dir: string): Promise<ReadonlySet<string>> =>
  new Set(Object.keys(await read(dir)));

/** Whether `quorate deploy` brought the cluster to its hosts. */
export const isDeployed = async ({ cluster }: Pick<Plan, 'cluster'>, dir: string): Promise<boolean> =>
  cluster.run !== 'local' && Object.keys(await read(dir)).length > 0;

/** The members whose hosts lack a change. None if the cluster was brought to its hosts by other means. */
export async function awaitingDeploy({ cluster, members }: Plan, dir: string): Promise<readonly Member[]> {
  if (!(await isDeployed({ cluster }, dir))) return [];
  const record = await read(dir);
  const states = await Promise.all(members.map((member) => stateOf(dir, member)));
  return members.filter(({ name }, at) => record[name] !== states[at]);
}
