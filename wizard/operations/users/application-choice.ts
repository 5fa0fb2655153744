// Chooses the key prefix for an application whose kit gets its first settings file.

import { keyFromLatin1 } from '#cluster';
import { readKitPrefix } from '../../artifacts/application-kit.js';
import {
  effectOf,
  type KeyLayout,
  keyLayouts,
  mayIncludeScope,
  permissionsOf,
  proposePrefix,
  unknownPrefixError,
  usablePrefixes,
} from '../../artifacts/application-prefix.js';
import { withRootClient } from '../../client/client.js';
import { isAdopted } from '../../dir/adoption.js';
import { type ApplicationUser, hasApplication } from '../../plan/applications.js';
import type { PlanPermission } from '../../plan/permissions.js';
import { rootUserAndRole, type User } from '../../plan/plan.js';
import { toFlowYaml } from '../../plan/yaml-cuts.js';
import type { Workspace } from '../../workspace.js';
import { requireLogin, requireUsablePrefix } from './application-checks.js';
import { findPatroniNamespaces, selectPrefixesWithKeys } from './application-keys.js';
import type { AccessDecision } from './decision.js';
import { roleAfter } from './file-scope.js';
import { type AccessState, requireStore, rolesInEffect } from './state.js';

/** Returns each key range that the user has in the store as a prefix, in which to search for the application's keys. */
function storedPrefixes({ facts: { store } }: AccessState, name: string): readonly PlanPermission[] {
  const roles = store.users.get(name) ?? [];
  if (roles.includes(rootUserAndRole)) return [{ access: 'readwrite', prefix: '' }];
  return roles
    .flatMap((role) => store.roles.get(role) ?? [])
    .filter(({ end }) => end !== undefined)
    .map(({ access, key }) => ({ access, prefix: key === '\0' ? '' : keyFromLatin1(key).toString() }));
}

function findUsedPrefixes(
  { plan, dir, signal }: Workspace,
  { application }: ApplicationUser,
  layout: KeyLayout,
  permissions: readonly PlanPermission[],
): Promise<readonly string[]> {
  return withRootClient(plan, dir, (client) =>
    application === 'patroni'
      ? findPatroniNamespaces(client, effectOf(permissions), signal)
      : selectPrefixesWithKeys(client, usablePrefixes(layout, permissions), signal),
  );
}

function askForPrefix({ plan }: AccessState, user: ApplicationUser, layout: KeyLayout): never {
  if (plan.access.users.some(({ name }) => name === user.name)) throw unknownPrefixError(user, layout);
  const entry = toFlowYaml({ name: user.name, key: 'existing', prefix: 'VALUE' });
  throw unknownPrefixError(user, layout, `add ${entry} to access.users`);
}

/**
 * Returns the user's permissions once the decision is applied. Pending edits of the user or their roles are ignored,
 * because the prefix that is chosen from the result is permanent.
 */
function permissionsAfter(decision: AccessDecision, user: User): readonly PlanPermission[] {
  const inEffect = [...(rolesInEffect(decision.state, user.name) ?? []), ...(decision.granted.get(user.name) ?? [])];
  const roles = user.roles.filter((role) => inEffect.includes(role));
  const defined = roles.flatMap((role) => roleAfter(decision, role) ?? []);
  return permissionsOf(defined, { ...user, roles });
}

async function choosePrefix(
  workspace: Workspace,
  decision: AccessDecision,
  user: ApplicationUser,
  layout: KeyLayout,
): Promise<string> {
  const { state } = decision;
  const permissions = [...permissionsAfter(decision, user), ...storedPrefixes(state, user.name)];
  const proposed = proposePrefix(layout, permissions);
  const exists =
    state.facts.store.users.has(user.name) || state.plan.access.users.some(({ name }) => name === user.name);
  const isAmbiguous = mayIncludeScope(layout, proposed);
  if (isAmbiguous && (await isAdopted(workspace.dir))) requireStore(state);
  // Search for a new user too if the prefix is ambiguous, as `/db/shop/` is: the user may replace the user of a running
  // Patroni.
  const searches = (exists || isAmbiguous) && state.unreachable === undefined;
  const used = searches ? await findUsedPrefixes(workspace, user, layout, permissions) : [];
  const [prefix = proposed] = used;
  // If a prefix may include a scope, only Patroni's existing keys show where the prefix ends.
  const isCertain = !mayIncludeScope(layout, prefix) || (user.application === 'patroni' && used.length === 1);
  if (used.length > 1 || (exists && !isCertain)) askForPrefix(state, user, layout);
  requireUsablePrefix(user, layout, prefix, permissions);
  return prefix;
}

/**
 * Sets `prefix` for each application user in the decision, unless the plan or the user's kit already has one. It throws
 * `answer-refused` if an application could not start, or its prefix is unknown.
 */
export async function decidePrefixes(workspace: Workspace, decision: AccessDecision): Promise<void> {
  for (const user of [...decision.users.values()]) {
    if (user === undefined || !hasApplication(user)) continue;
    requireLogin(user);
    const layout = keyLayouts[user.application];
    if (layout === undefined || (user.prefix ?? (await readKitPrefix(workspace.dir, user))) !== undefined) continue;
    decision.users.set(user.name, { ...user, prefix: await choosePrefix(workspace, decision, user, layout) });
  }
}
