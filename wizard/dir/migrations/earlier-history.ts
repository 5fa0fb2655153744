// Most members of releases up to 0.9.0 did not compact. Compaction deletes history, so it begins with an apply that
// has listed it, and never with a start, a renewal or a restore.

import { join } from 'node:path';
import { listFolder, readTextIfPresent } from '#pki';
import { compactsByDefault, retentionVariable } from '../../plan/compaction.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { manifestFolder, memberFiles, memberFolder, memberTree } from '../layout.ts';

async function readSettingsText({ cluster }: Plan, { name }: Member, dir: string): Promise<string | undefined> {
  if (cluster.run === 'statefulset') return readTextIfPresent(join(dir, manifestFolder, 'statefulset.yaml'));
  if (cluster.run !== 'static-pod') return readTextIfPresent(join(dir, memberFolder(name), memberFiles.environment));
  const folder = join(dir, memberTree(name), 'etc/kubernetes/manifests');
  const file = (await listFolder(folder)).find((each) => each.startsWith(name) && each.endsWith('.yaml'));
  return file && readTextIfPresent(join(folder, file));
}

/** Whether the plan would make members compact whose settings in DIR have no retention. */
export async function beginsCompaction(plan: Plan, dir: string): Promise<boolean> {
  for (const member of plan.members.filter((each) => compactsByDefault(plan, each))) {
    // The commands that need this file report it if it is unreadable or damaged.
    const text = await readSettingsText(plan, member, dir).catch(() => undefined);
    if (text?.includes('ETCD_PEER_CRL_FILE')) return !text.includes(retentionVariable);
  }
  return false;
}

export const withEarlierHistory = async (plan: Plan, dir: string): Promise<Plan> =>
  (await beginsCompaction(plan, dir)) ? { ...plan, awaitsCompaction: true } : plan;
