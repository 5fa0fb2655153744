// The phase that makes the store's users and roles match the plan, enables auth, and verifies both.

import type { EtcdClient } from '#cluster';
import { bootstrapUsersAndRoles } from '../../../access/bootstrap.ts';
import { desiredAccess } from '../../../access/desired/desired.ts';
import type { AccessFacts } from '../../../access/desired/facts.ts';
import { readLiveAccess } from '../../../access/drift.ts';
import { canEnableAuth } from '../../../access/enable-auth.ts';
import { readDeclaredAccess } from '../../../access/ever-declared.ts';
import { verifyAccess } from '../../../access/verify.ts';
import { writeWithheldKits } from '../../../artifacts/release-kits.ts';
import { recordAuth } from '../../../dir/auth-state.ts';
import { withDirLedger } from '../../../dir/authority.ts';
import { recordRun } from '../../../dir/has-run.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import { withUserProgress } from '../../../dir/user-progress.ts';
import { withRootClient } from '../../../members/client/client.ts';
import { deliverChanges } from '../../../members/rollout/deliver.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { openWorkspace, reopenWorkspace } from '../../../members/workspace.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { validUserCertificates } from '../../credentials/certificates.ts';
import { endCredentials } from '../../credentials/end.ts';
import { syncAccessFromDir } from '../../credentials/grants.ts';
import { observeStore } from '../../credentials/observe.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';
import { observeLiveMembers, withReachableMembers } from '../../member-state/live.ts';
import { inheritedRolesError, usersWithFirstKit } from '../../users/reused-names.ts';
import { listPlannedAccess, userRemoval } from '../access-changes.ts';
import type { ChangeList } from '../listing.ts';
import type { AccessOptions, AccessResult, Observation, Phase, Recorder } from './phase.ts';

/**
 * Finds the store's users whose entries were deleted from the plan, and whose certificates are revoked already. It leaves
 * out those that the plan never declared, and users who were given access again.
 */
async function findRevokedUsers(
  { plan, dir, dirState, now }: Workspace,
  facts: AccessFacts,
): Promise<readonly string[]> {
  const everDeclared = await readDeclaredAccess(dirState);
  const { users } = desiredAccess(facts, { level: 'exact' });
  const revoked = users
    .filter(({ name, claim, removal }) => claim === undefined && removal !== undefined && facts.store.users.has(name))
    .flatMap(({ name }) => (everDeclared.users.has(name) ? name : []));
  if (revoked.length === 0) return [];
  return withDirLedger({ dir }, (ledger) =>
    revoked.filter((name) => validUserCertificates(ledger, { name, plan }, now()).length === 0),
  );
}

async function authChange(reachable: Workspace): Promise<Change> {
  const isSafe = await withRootClient(reachable.plan, reachable.dirState, (client) => canEnableAuth(client, reachable));
  if (isSafe) return automaticChange('auth', 'add', 'auth', 'is enabled');
  return manualChange('auth', 'auth', 'is disabled, and enabling it may lock out clients', command('bootstrap'));
}

/** @param startsCluster - Whether an earlier phase starts the members, which explains why the store does not respond. */
async function listAccessChanges(
  workspace: Workspace,
  { live, steps, missingUsers, depth, observed }: Observation,
  startsCluster: boolean,
): Promise<ChangeList> {
  const { plan } = workspace;
  const later = startsCluster
    ? [automaticChange('auth', 'change', 'users and roles', 'updated from the plan once the members run')]
    : [];
  const reachable = withReachableMembers(workspace, live);
  const withPasswords = depth === 'full' ? plan.access.users : [];
  const found = observed?.access ?? (await readLiveAccess(reachable, withPasswords));
  if ('unknown' in found) {
    const error = new WizardError('not-running', `users and roles were not compared: ${found.unknown}`, {
      hint: [{ command: ['doctor'] }],
    });
    return { changes: missingUsers.map(userRemoval), later, unknown: startsCluster ? [] : [error] };
  }
  const users = new Set([...missingUsers, ...(await findRevokedUsers(workspace, found.facts))]);
  const changes = [
    ...listPlannedAccess(plan, found, steps),
    ...[...users].map(userRemoval),
    ...(found.authIsOn ? [] : [await authChange(reachable)]),
  ];
  return { changes, later, storeAccess: { ...found.facts.store, revision: found.revision } };
}

/** Refuses a first kit for a name that the store has with other roles. It would get direct grants that stay. */
async function checkFirstKits(workspace: Workspace): Promise<void> {
  const { plan, dirState } = workspace;
  const applied = await readAppliedPlan(dirState);
  const added = applied === undefined ? [] : usersWithFirstKit(applied, plan.access.users);
  if (added.length === 0) return;
  const observed = await observeStore(workspace, { users: added.map(({ name }) => name), roles: [] });
  if ('unknown' in observed) return;
  for (const { name, roles } of added) {
    const others = observed.store.users.get(name)?.filter((role) => !roles.includes(role)) ?? [];
    if (others.length > 0) throw inheritedRolesError(name, others, 'add these roles to the entry');
  }
}

/** Deletes the users whose certificates were revoked because the plan lacks them. */
async function deleteRevokedUsers(workspace: Workspace, client: EtcdClient, facts: AccessFacts): Promise<void> {
  const users = await findRevokedUsers(workspace, facts);
  if (users.length === 0) return;
  // The removal is recorded first, so that it survives an interruption or a restore.
  const unrecorded = users.filter((name) => facts.removals?.get(name)?.fromStore !== true);
  if (unrecorded.length > 0) {
    await endCredentials(workspace, { kind: 'users', names: unrecorded, fromStore: true });
    await deliverChanges(workspace, ['certificates']);
  }
  await syncAccessFromDir(client, workspace, { level: 'decisions', users, removals: true }, { now: workspace.now() });
}

/** @returns Undefined if the store was left as it is. */
async function updateStore(
  given: Workspace,
  options: AccessOptions,
  record: Recorder,
): Promise<AccessResult | undefined> {
  const { dirState, report } = given;
  const { onlyServing = false, reviewAuth, ...others } = options;
  const { members } = (onlyServing ? withReachableMembers(given, await observeLiveMembers(given)) : given).plan;
  if (members.length === 0) return undefined;
  return withRootClient({ ...given.plan, members }, dirState, async (client) => {
    const enablesAuth = (await reviewAuth?.(client, given)) ?? 'if-safe';
    if (enablesAuth === 'skip') return undefined;
    const workspace = await reopenWorkspace(given);
    report.progress('applying users and roles');
    const announceStep = (line: string): void => report.detail(line);
    const writing = { announce: announceStep, ...others, announceStep, enablesAuth };
    const { facts, authIsOn } = await bootstrapUsersAndRoles(client, workspace, writing);
    await recordAuth(workspace.plan, dirState, authIsOn);
    await recordRun(workspace.plan, dirState);
    await deleteRevokedUsers(workspace, client, facts);
    // The portal's settings name roles and users, so the record may be valid only with both sections.
    if (!(await record())) await record([['access'], ['portal']]);
    const asked = openWorkspace(workspace, { ...workspace.plan, members });
    return { check: authIsOn ? await verifyAccess(client, asked) : undefined };
  });
}

export const access: Phase = {
  list(workspace, observed, earlier) {
    const startsCluster = earlier.some((list) => list.startsCluster);
    return withUserProgress(workspace.report, workspace.plan.access, () =>
      listAccessChanges(workspace, observed, startsCluster),
    );
  },
  async check({ workspace, request }) {
    if (request.access?.level === 'update') await checkFirstKits(workspace);
  },
  async run({ workspace: before, request, steps }, record) {
    const result = await updateStore(before, request.access ?? {}, record);
    const workspace = await reopenWorkspace(before);
    const kits = result?.check === undefined ? [] : await writeWithheldKits(workspace, true);
    return { access: result, workspace, steps: [...steps, ...kits] };
  },
  records: [['access']],
};
