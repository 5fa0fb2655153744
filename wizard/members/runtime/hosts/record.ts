import { hostname } from 'node:os';
import { currentUsername } from '#pki';
import { knownAuthorities } from '../../../dir/authority-history.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { authorityDigest } from './installation.ts';
import type { DirLineage } from './lineage.ts';

interface RecordOptions {
  readonly plan: Plan;
  /** The absolute path of DIR. */
  readonly dir: string;
  /** DIR's lineage, which must already be saved. */
  readonly lineage: DirLineage;
}

/**
 * Renders the input of `record` in templates/host/owner.sh: what the host records about DIR, followed by the
 * generations that the host may currently have.
 */
export async function renderHostRecord(
  member: Member,
  { plan: { cluster }, dir, lineage }: RecordOptions,
): Promise<string> {
  const [authority] = await knownAuthorities(dir);
  const lines = [
    `cluster ${cluster.name}`,
    `member ${member.name}`,
    `engine ${cluster.engine}`,
    `run ${cluster.run}`,
    `ca ${authorityDigest(authority?.root)}`,
    `generation ${lineage.generations.at(-1)}`,
    `by ${currentUsername()}@${hostname()}`,
    `at ${new Date().toISOString().replace(/\.\d+/, '')}`,
    ...lineage.generations.map((id) => `known ${id}`),
    'end',
  ];
  return `${lines.join('\n')}\n`;
}
