import { expectRejection } from '../../access/probes/revocations.ts';
import { withLock } from '../../dir/lock.ts';
import type { Reporter } from '../../dir/session.ts';
import type { Workspace } from '../../members/workspace.ts';
import { usersOf } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames, pluralize, quoteIfNeeded } from '../../util/format.ts';
import { reportCrlDistribution, uploadCertificates } from '../deliver-certificates.ts';
import { revokedCertificatesOf } from './certificates.ts';
import { recordAdoptedRemovals } from './end.ts';
import { type ReconcileOptions, reconcileUsers, type UserReconcileResult } from './reconcile.ts';
import { type RevokedUsers, readmitUsers, revokeUsers } from './revoke.ts';

// User maintenance steps that several commands run, with their output.

const sayNames =
  (report: Reporter) =>
  (names: readonly string[], line: (names: string) => string): void => {
    if (names.length > 0) report.say(line(formatNames(names)));
  };

/** Prints what `reconcileUsers` has changed. A second run would not find it again. */
export async function reportReconciled(workspace: Workspace, result: UserReconcileResult): Promise<void> {
  const { plan, report } = workspace;
  const say = sayNames(report);
  say(result.cameBack, (names) => `removed users were back in the store, and were deleted again: ${names}`);
  say(result.inherited, (names) => `revoked roles inherited from removed users of the same name: ${names}`);
  say(result.revoked, (serials) => `revoked certificates that the portal had issued to removed users: ${serials}`);
  await reportCrlDistribution(workspace, result.list);
  say(result.caughtUp, (names) => `restored the roles that the history has for: ${names}`);
  for (const { user, role = '' } of result.expired)
    report.say(`revoked role ${quoteIfNeeded(role)} from user ${quoteIfNeeded(user)}: its end date has passed`);
  const blocked = result.groupRoles
    .map(({ name }) => name)
    .filter((name) => !result.signInUnapplied && plan.portal?.signIn?.blocked?.includes(name));
  say(blocked, (names) => `blocked ${names}`);
  const regrouped = result.groupRoles
    .filter(({ name }) => !blocked.includes(name))
    .map(({ name, roles }) => ({ name, roles: roles.join(', ') || '(none)' }));
  for (const roles of new Set(regrouped.map((user) => user.roles)))
    say(
      regrouped.filter((user) => user.roles === roles).map(({ name }) => name),
      (names) => `the groups of ${names} now give the roles ${roles}`,
    );
}

/**
 * Runs `reconcileUsers` and prints the result: removals repeated after a restore, changed group roles, and users who
 * lack access.
 */
export async function reconcileUsersAndReport(
  workspace: Workspace,
  options: ReconcileOptions = {},
): Promise<UserReconcileResult> {
  const { plan, report } = workspace;
  const result = await reconcileUsers(workspace, options);
  const { list } = result;
  const say = sayNames(report);
  if (result.unchecked)
    report.warn(`the store could not be checked for removed users; once it is healthy: ${command('apply')}`);
  await reportReconciled(workspace, result);
  say(
    result.missing,
    (names) => `users of the plan are missing in the store: ${names}; to add them: ${command('access apply')}`,
  );
  say(
    result.unknownToPortal,
    (names) => `the portal can't renew the certificates of ${names}; for each: ${command('invite NAME')}`,
  );
  say(result.signedOut, (names) => `signed-in users are missing in the store, and have to sign in again: ${names}`);
  say(
    result.unknownGroups,
    (names) => `portal.signIn.roles applies fully to these users only from their next renewal: ${names}`,
  );
  if (list.delivered.length > 0) await uploadCertificates(workspace);
  if (result.signInUnapplied) report.warn(`the changes to portal.signIn are not in force yet: ${command('apply')}`);
  else if (result.signInOutdated) {
    const remedy =
      plan.portal?.member === undefined
        ? `${command('apply')}, and copy its folder again if it runs elsewhere`
        : command('deploy');
    report.warn(
      `the portal still uses the previous portal.signIn, and grants the previous roles again at each check until it is updated: ${remedy}`,
    );
  }
  return result;
}

/**
 * Revokes the certificates of users who are about to be deleted from the store, unless the plan still has them.
 * @param declared - The users that `--file` declares. Any who were removed earlier are readmitted.
 */
export async function revokePrunedUsers(
  workspace: Workspace,
  pruned: readonly string[],
  declared: readonly string[] = [],
): Promise<void> {
  const { plan, dir, signal, now } = workspace;
  await readmitUsers(workspace, declared, now());
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const names = pruned.filter((name) => !planned.has(name));
  if (names.length === 0) return;
  const revoked = await revokeUsers(workspace, names, true, now());
  await withLock(dir, { signal }, async () => {
    await recordAdoptedRemovals(workspace, names);
    await expectRejection(workspace, await revokedCertificatesOf(workspace, names, now()));
  });
  if (revoked.result.length > 0) await printRevokedUsers(workspace, revoked, 'not in the plan');
  if (revoked.delivered.length > 0) await uploadCertificates(workspace);
}

export async function printRevokedUsers(workspace: Workspace, revoked: RevokedUsers, reason: string): Promise<void> {
  const { report } = workspace;
  report.say(`${reason}: ${formatNames(revoked.names)}; revoked ${pluralize(revoked.result.length, 'certificate')}`);
  await reportCrlDistribution(workspace, revoked);
}
