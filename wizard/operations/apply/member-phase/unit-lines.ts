import { join } from 'node:path';
import { readTextIfPresent } from '#pki';
import { type Member, serviceName } from '../../../plan/plan.js';
import type { Workspace } from '../../../workspace.js';

const directivesIn = (unit: string): readonly string[] => unit.match(/^\w+=.*/gm) ?? [];

const nameOf = (line: string): string => line.replace(/=.*/, '');

/** The directives that differ between the plan and the member's unit in DIR, such as `MemoryMax=4G`. */
export async function describeChangedUnitLines(
  { plan, dir, runtime }: Workspace,
  member: Member,
): Promise<readonly string[]> {
  const unit = runtime.layout
    .files(member, dir)
    .find(({ path }) => path.endsWith(`/${serviceName(plan.cluster)}.service`));
  const text = unit && (await readTextIfPresent(join(dir, unit.path)));
  if (unit === undefined || text === undefined) return [];
  const planned = directivesIn(unit.content);
  const written = directivesIn(text);
  const added = planned.filter((line) => !written.includes(line));
  const removed = new Set(written.filter((line) => !planned.includes(line)).map(nameOf));
  for (const line of added) removed.delete(nameOf(line));
  return [...added, ...[...removed].map((name) => `${name} (removed)`)];
}
