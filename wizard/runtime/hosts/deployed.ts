// What `quorate deploy` brought to which host, so that later changes can be told from what is there already.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import * as z from 'zod';
import type { Member, Plan } from '../../plan/plan.js';
import { memberFiles, memberTree } from '../../workspace/layout.js';
import { StateSection } from '../../workspace/state.js';
import { readLineage, writeLineage } from './lineage.js';
import { treeDigests } from './tree.js';

const shape = z.record(z.string(), z.string());

const section = new StateSection('hosts', shape);

const read = async (dir: string) => (await section.read(dir)) ?? {};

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
  await section.write(dir, record);
  await rememberDeployed(dir, Object.keys(record));
}

/** Unlike the record in run/, this has to last. Needs DIR's lock. */
export async function rememberDeployed(dir: string, names: readonly string[]): Promise<void> {
  const lineage = await readLineage(dir);
  const members = [...new Set([...lineage.members, ...names])];
  if (members.length > lineage.members.length) await writeLineage(dir, { ...lineage, members });
}

/** After all members were removed from their hosts. */
export async function forgetDeployed(dir: string): Promise<void> {
  await section.write(dir, undefined);
  await writeLineage(dir, { ...(await readLineage(dir)), members: [] });
}

/** The names of members that `quorate deploy` has started on their hosts. */
export const deployedMembers = async (dir: string): Promise<ReadonlySet<string>> =>
  new Set([...(await readLineage(dir)).members, ...Object.keys(await read(dir))]);

/** Whether `quorate deploy` brought the cluster to its hosts. */
export const isDeployed = async ({ cluster }: Pick<Plan, 'cluster'>, dir: string): Promise<boolean> =>
  cluster.run !== 'local' && (await deployedMembers(dir)).size > 0;

/** The members whose hosts lack a change. None if the cluster was brought to its hosts by other means. */
export async function awaitingDeploy({ cluster, members }: Plan, dir: string): Promise<readonly Member[]> {
  if (!(await isDeployed({ cluster }, dir))) return [];
  const record = await read(dir);
  const states = await Promise.all(members.map((member) => stateOf(dir, member)));
  return members.filter(({ name }, at) => record[name] !== states[at]);
}
