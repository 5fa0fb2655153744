import { join } from 'node:path';
import { findWithheldKits } from '../../artifacts/withheld-kits.ts';
import { kitFolder } from '../../dir/layout.ts';
import { isFilesOnly, kitUsersOf, type Plan, rootUserAndRole } from '../../plan/plan.ts';
import { formatNames } from '../../util/format.ts';
import type { Context } from '../cli/command.ts';
import type { Fact } from '../cli/layout.ts';

const maxNames = 6;

/** Says where the client kits are, and which are not written yet. The summary has already listed the users' access. */
export async function kitFacts({ terminal, dir, dirState }: Context, plan: Plan): Promise<readonly Fact[]> {
  const withheld = new Set(await findWithheldKits(plan, dirState));
  const written = kitUsersOf(plan)
    .map(({ name }) => name)
    .filter((name) => !withheld.has(name))
    .toSorted((a, b) => Number(a === rootUserAndRole) - Number(b === rootUserAndRole));
  const pathOf = (name: string): string => terminal.path(join(dir, kitFolder(name)));
  const later = isFilesOnly(plan) ? 'with the installers' : 'after bootstrap';
  const lines = [
    ...(written.length > 1 ? [`${pathOf('NAME')}, for ${formatNames(written, maxNames)}`] : written.map(pathOf)),
    ...(withheld.size > 0 ? [`for ${formatNames([...withheld], maxNames)}: ${later}`] : []),
  ];
  return lines.length === 0 ? [] : [['Kits', ...lines]];
}
