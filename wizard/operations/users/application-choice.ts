// Chooses the prefix of an application that gets its first settings.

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

/** Where to search for the keys of a user in the store: each of their ranges, as a prefix. */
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

/** The choice is permanent, so a pending edit of the user or their roles must not affect it. */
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
  // A new user for `/db/shop/` may succeed the user of a running Patroni.
  const searches = (exists || isAmbiguous) && state.unreachable === undefined;
  const used = searches ? await findUsedPrefixes(workspace, user, layout, permissions) : [];
  const [prefix = proposed] = used;
  // Only Patroni's keys show where the prefix ends.
  const isCertain = !mayIncludeScope(layout, prefix) || (user.application === 'patroni' && used.length === 1);
  if (used.length > 1 || (exists && !isCertain)) askForPrefix(state, user, layout);
  requireUsablePrefix(user, layout, prefix, permissions);
  return prefix;
}

/**
 * Adds `prefix` to the entries of the decision's applications, unless the plan or their kits have one.
 * @throws {@link WizardError} `answer-refused` if an application could not start, or its prefix is unknown.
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
