// Loaded only to complete a role, since the YAML parser would slow every other completion.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { appliedPlanFile, planFile } from '../../../dir/layout.ts';

/** Lists the roles of the applied plan, without validating it. */
export function rolesIn(dir: string): readonly string[] {
  try {
    const path = join(dir, existsSync(join(dir, appliedPlanFile)) ? appliedPlanFile : planFile);
    const { access } = parse(readFileSync(path, 'utf8'), { logLevel: 'error' });
    const roles: readonly { name: unknown }[] = access?.roles ?? [];
    // A shell may insert a candidate without quotes.
    return roles.map(({ name }) => String(name)).filter((name) => /^[\p{L}\p{N}_.:@/+-]+$/u.test(name));
  } catch {
    return [];
  }
}
