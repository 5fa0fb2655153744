// Finds the applications whose permissions in the store don't cover the prefix in their kit.

import { effectiveUserPermissions, type UsersAndRoles } from '../access/users-and-roles.ts';
import { readKitPrefix } from '../artifacts/application-kit.ts';
import { keyLayouts, usablePart } from '../artifacts/application-prefix.ts';
import { describePrefixNeed } from '../artifacts/application-warnings.ts';
import type { Workspace } from '../members/workspace.ts';
import { applicationUsersOf } from '../plan/applications.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { type DoctorFinding, doctorAdvisoryFinding } from './finding.ts';

export async function unusablePrefixFindings(store: UsersAndRoles, { plan, dir }: Workspace): Promise<DoctorFinding[]> {
  const findings: DoctorFinding[] = [];
  // A user who is not in the store has a finding of their own.
  for (const user of applicationUsersOf(plan).filter(({ name }) => store.users.has(name))) {
    const layout = keyLayouts[user.application];
    const prefix = await readKitPrefix(dir, user);
    if (layout === undefined || prefix === undefined) continue;
    if (usablePart(layout, prefix, effectiveUserPermissions(store, user.name)) !== undefined) continue;
    const { need, grant } = describePrefixNeed(user, layout, prefix);
    const where = `user ${quoteIfNeeded(user.name)}`;
    const what = `${need}, which the user's roles don't allow`;
    findings.push(doctorAdvisoryFinding('prefix-denied', where, what, [{ text: 'to allow it', command: grant }]));
  }
  return findings;
}
