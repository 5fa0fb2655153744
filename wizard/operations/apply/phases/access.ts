// The access phase of an apply: users, roles and auth.

import type { EtcdClient } from '#cluster';
import type { BootstrapOptions } from '../../../access/bootstrap.ts';
import { bootstrapUsersAndRoles } from '../../../access/bootstrap.ts';
import { desiredAccess } from '../../../access/desired/desired.ts';
import type { AccessFacts } from '../../../access/desired/facts.ts';
import { readLiveAccess } from '../../../access/drift.ts';
import { canEnableAuth } from '../../../access/enable-auth.ts';
import { readDeclaredAccess } from '../../../access/ever-declared.ts';
import type { EarlierAccess } from '../../../access/live.ts';
import { usersMissingFromPlan } from '../../../access/records/roster.ts';
import type { AccessCheck } from '../../../access/verify.ts';
import { verifyAccess } from '../../../access/verify.ts';
import type { ApplyStep } from '../../../artifacts/apply.ts';
import { recordAuth } from '../../../dir/auth-state.ts';
import { withDirLedger } from '../../../dir/authority.ts';
import { recordRun } from '../../../dir/has-run.ts';
import { recordApplied } from '../../../dir/record-write.ts';
import { withRootClient } from '../../../members/client/client.ts';
import { deliverChanges } from '../../../members/rollout/deliver.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { openWorkspace, reopenWorkspace } from '../../../members/workspace.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../../util/format.ts';
import { validUserCertificates } from '../../credentials/certificates.ts';
import { endCredentials } from '../../credentials/end.ts';
import { syncAccessFromDir } from '../../credentials/grants.ts';
import type { Change } from '../../edits/change.ts';
import { automaticChange, manualChange } from '../../edits/change.ts';
import type { LiveMembers } from '../../member-state/live.ts';
import { observeLiveMembers, withReachableMembers } from '../../member-state/live.ts';
import { listPlannedAccess } from '../access-changes.ts';
import type { ChangeList, ListOptions } from '../members/updater.ts';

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

export const userRemoval = (name: string): Change => ({
  ...automaticChange('user', 'remove', `user ${quoteIfNeeded(name)}`, 'is deleted'),
  warning: `all certificates of ${quoteIfNeeded(name)} are revoked, which locks out their kit and can't be undone`,
});

async function authChange(reachable: Workspace): Promise<Change> {
  const isSafe = await withRootClient(reachable.plan, reachable.dirState, (client) => canEnableAuth(client, reachable));
  if (isSafe) return automaticChange('auth', 'add', 'auth', 'is enabled');
  return manualChange('auth', 'auth', 'is disabled, and enabling it may lock out clients', command('bootstrap'));
}

export interface AccessChangeList extends ChangeList {
  /** The store's users and roles as they were read for this comparison. */
  readonly storeAccess?: EarlierAccess | undefined;
}

export async function listAccessChanges(
  workspace: Workspace,
  live: LiveMembers,
  { depth, observed }: ListOptions,
  steps: readonly ApplyStep[],
): Promise<AccessChangeList> {
  const { plan } = workspace;
  const reachable = withReachableMembers(workspace, live);
  const withPasswords = depth === 'full' ? plan.access.users : [];
  const access = observed?.access ?? (await readLiveAccess(reachable, withPasswords));
  if ('unknown' in access) {
    const error = new WizardError('not-running', `users and roles were not compared: ${access.unknown}`, {
      hint: [{ command: ['doctor'] }],
    });
    return { changes: (await usersMissingFromPlan(workspace)).map(userRemoval), unknown: [error] };
  }
  const users = new Set([
    ...(await usersMissingFromPlan(workspace)),
    ...(await findRevokedUsers(workspace, access.facts)),
  ]);
  const changes = [
    ...listPlannedAccess(plan, access, steps),
    ...[...users].map(userRemoval),
    ...(access.authIsOn ? [] : [await authChange(reachable)]),
  ];
  return { changes, unknown: [], storeAccess: { ...access.facts.store, revision: access.revision } };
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

export interface AccessOptions extends Pick<BootstrapOptions, 'level' | 'passwordsOf' | 'announce'> {
  /** Uses only the members that serve, and skips the phase if none does. Otherwise that is an error. */
  readonly onlyServing?: boolean;
  /**
   * Decides whether disabled auth is enabled; by default, it is if that is safe. It may add users to the plan, return
   * `skip` to leave the store as it is, or throw to abort.
   */
  readonly reviewAuth?: (
    client: EtcdClient,
    workspace: Workspace,
  ) => Promise<NonNullable<BootstrapOptions['enablesAuth']> | 'skip'>;
}

export interface AccessResult {
  /** Undefined while auth is disabled. */
  readonly check: AccessCheck | undefined;
}

/** Makes the store's users and roles match the plan, enables auth, and verifies both. Undefined if it was skipped. */
export async function applyAccessPhase(given: Workspace, options: AccessOptions): Promise<AccessResult | undefined> {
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
    if (!(await recordApplied(workspace, [['access']]))) await recordApplied(workspace, [['access'], ['portal']]);
    const asked = openWorkspace(workspace, { ...workspace.plan, members });
    return { check: authIsOn ? await verifyAccess(client, asked) : undefined };
  });
}
