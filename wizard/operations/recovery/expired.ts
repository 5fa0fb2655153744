// Finds and renews expired certificates that a cluster needs in order to work or to be administered.

import { PkiError } from '#pki';
import { fetchServedCertificates } from '../../certificates/inventory/served.ts';
import {
  filterDueForRenewal,
  listCertificates,
  readCertificates,
  readManagedCertificates,
} from '../../certificates/managed.ts';
import { renewManagedCertificates } from '../../certificates/renew.ts';
import { withLock } from '../../dir/lock.ts';
import { validPlan } from '../../dir/plan-store.ts';
import type { Session } from '../../dir/session.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kitUsersOf, type Member, rootUserAndRole } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';

/** Returns the names of root's and the members' expired certificates, whether in DIR or presented by `members`. */
export async function findExpiredCertificates(
  { plan, dirState, now, signal }: Workspace,
  members: readonly Member[],
): Promise<readonly string[]> {
  const isNeeded = (name: string): boolean =>
    name === rootUserAndRole || plan.members.some((member) => name.startsWith(`${member.name}/`));
  const held = (await readManagedCertificates(plan, dirState, now())).filter(({ name }) => isNeeded(name));
  const served = (await mapConcurrent(members, (member) => fetchServedCertificates(member, signal))).flat();
  const expired = [...held, ...served].filter(({ certificate }) => certificate && certificate.notAfter <= now());
  return [...new Set(expired.map(({ name }) => name))];
}

export async function renewDueCertificates(workspace: Workspace): Promise<void> {
  const { plan, dirState, now, report } = workspace;
  const held = filterDueForRenewal(await readManagedCertificates(plan, dirState, now()));
  await renewManagedCertificates({ ...workspace, held, days: undefined, newKey: false, progress: () => {} });
  const names = held.map(({ name }) => name);
  const users = kitUsersOf(plan).flatMap(({ name }) => (names.includes(name) ? [name] : []));
  if (names.length > 0) report.say(`renewed ${names.join(', ')}`);
  if (users.length > 0) report.say(`send the new client kits in users/ to: ${users.join(', ')}`);
}

/**
 * Renews root's kit in a cluster with long-lived certificates, where no timer renews it. A failure is only a warning,
 * because the command may not need the kit.
 */
export async function renewRootKit(session: Session): Promise<void> {
  const { dir, dirState, now, report, signal } = session;
  const plan = await validPlan({ dirState });
  if (plan === undefined || !isLongLived(plan)) return;
  try {
    await withLock(dir, { command: 'cert renew', signal }, async () => {
      const listed = (await listCertificates(plan, dirState)).filter(({ name }) => name === rootUserAndRole);
      const held = filterDueForRenewal(await readCertificates(listed, dir, now()));
      if (held.length === 0) return;
      await renewManagedCertificates({ ...session, held, days: undefined, newKey: false, progress: () => {} });
      session.report.say("renewed root's client kit, which had expired");
    });
  } catch (error) {
    const isExpected = error instanceof PkiError || (error instanceof WizardError && error.code !== 'cancelled');
    if (!isExpected) throw error;
    report.warn(`root's client kit has expired, and was not renewed: ${error.message}`);
  }
}
