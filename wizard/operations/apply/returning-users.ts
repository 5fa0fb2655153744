import { readRoster } from '../../access/records/roster.js';
import { usersOf } from '../../plan/plan.js';
import { refuseReadmission } from '../../probes/readmission.js';
import type { Workspace } from '../../workspace.js';

/**
 * Refuses to add removed users back while their old certificates may still work. The access phase would refuse them
 * too, but only after their kits were issued.
 */
export async function checkReturningUsers(workspace: Workspace): Promise<void> {
  const { plan, dir, now } = workspace;
  const { users, removed } = await readRoster(plan, dir, now());
  const current = new Set(users.map(({ name }) => name));
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const returning = removed.map(({ name }) => name).filter((name) => planned.has(name) && !current.has(name));
  await refuseReadmission(workspace, returning);
}
