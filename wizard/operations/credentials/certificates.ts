import { join } from 'node:path';
import {
  authorityFiles,
  type Ledger,
  type LedgerEntry,
  pathExists,
  readCertificates,
  resolveProfile,
  stateOf,
} from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import { withDirLedger, withDirLedgers } from '../../dir/authority.ts';
import { kitFiles, pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { certificateOwner, gatewayQuery } from '../../plan/gateway-certificate.ts';
import type { Plan } from '../../plan/plan.ts';
import { findProfile } from '../../plan/profiles.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { findMemberCertificates, type MemberCertificate, withoutMemberCertificates } from '../adopt/presented.ts';

// Finds the certificates that authenticate as a user: those with the user's name as common name, of any profile. The
// gateway certificate in their kit counts too.

/** A user's name, and the plan that defines the certificate profiles. */
export interface UserInPlan {
  readonly name: string;
  readonly plan: Plan;
}

export function authenticatesUser(plan: Plan, { subject, profile }: LedgerEntry): boolean {
  if (profile === 'root' || profile === 'intermediate') return false;
  // If a member has this name, only client certificates count. The others belong to the member.
  if (plan.members.some(({ name }) => name === subject)) return profile === 'client';
  const found = findProfile(plan, profile);
  // A profile that was removed from the plan is assumed to allow client authentication.
  return found === undefined || resolveProfile(found.choice).extendedUsages.includes('clientAuth');
}

/** All certificates of the user, including revoked and expired ones. */
export const certificatesIssuedTo = (ledger: Ledger, { name, plan }: UserInPlan, now: Date): readonly LedgerEntry[] =>
  [...ledger.select({ now, subject: name }), ...ledger.select({ now, ...gatewayQuery })].filter(
    (entry) => certificateOwner(entry) === name && authenticatesUser(plan, entry),
  );

export const validUserCertificates = (ledger: Ledger, user: UserInPlan, now: Date): readonly LedgerEntry[] =>
  certificatesIssuedTo(ledger, user, now).filter((entry) => stateOf(entry, now) === 'issued');

/** Returns these users' revoked certificates that have not expired, from the ledgers of all trusted CAs. */
export async function revokedCertificatesOf(
  { plan, dir }: Workspace,
  names: readonly string[],
  now: Date,
): Promise<readonly LedgerEntry[]> {
  // A plan that was never applied has no CA yet, and an adopted cluster may have none.
  if (!(await pathExists(join(dir, pkiFolder, authorityFiles.ledger)))) return [];
  return withDirLedgers({ dir }, (ledgers) => {
    const all = ledgers.flatMap((ledger) => names.flatMap((name) => certificatesIssuedTo(ledger, { name, plan }, now)));
    const revoked = all.filter(({ revocation, notAfter }) => revocation !== undefined && Date.parse(notAfter) > +now);
    return [...new Map(revoked.map((entry) => [entry.serial, entry])).values()];
  });
}

/** Selects the users whose client kit in DIR has a revoked certificate. `apply` does not replace such a certificate. */
export async function findRevokedKits(dir: string, names: readonly string[]): Promise<readonly string[]> {
  const read = await mapConcurrent(names, async (name) => {
    const [certificate] = await readCertificates(join(dir, kitFiles(name).certificate)).catch(() => []);
    return certificate === undefined ? [] : { name, serial: certificate.serial };
  });
  const kits = read.flat();
  if (kits.length === 0) return [];
  return withDirLedger({ dir }, (ledger) =>
    kits.flatMap(({ name, serial }) => (ledger.revocationOf(serial) === undefined ? [] : name)),
  );
}

export const hasRevokedKit = async (dir: string, name: string): Promise<boolean> =>
  (await findRevokedKits(dir, [name])).length > 0;

/** The valid certificates with this user's name that members of an adopted cluster present. */
export async function certificatesSharedWithMembers(
  workspace: Workspace,
  name: string,
): Promise<readonly MemberCertificate[]> {
  const { plan, dir, dirState, now } = workspace;
  if (!(await isAdopted(dirState)) || !(await pathExists(join(dir, pkiFolder, authorityFiles.ledger)))) return [];
  const valid = await withDirLedgers({ dir }, (ledgers) =>
    ledgers.flatMap((ledger) => validUserCertificates(ledger, { name, plan }, now())),
  );
  return findMemberCertificates(workspace, valid);
}

/** By user, the valid certificates that are neither in the client kit nor presented by a member. */
export async function certificatesOutsideKits(
  workspace: Workspace,
  names: readonly string[],
): Promise<ReadonlyMap<string, readonly LedgerEntry[]>> {
  const { plan, dir, now } = workspace;
  if (names.length === 0) return new Map();
  const valid = await withDirLedger({ dir }, (ledger) =>
    names.map((name) => ({ name, entries: validUserCertificates(ledger, { name, plan }, now()) })),
  );
  const outside = await mapConcurrent(valid, async ({ name, entries }) => {
    const [own] = await readCertificates(join(dir, kitFiles(name).certificate));
    return entries.filter(({ serial, subject }) => subject === name && serial !== own.serial);
  });
  const others = outside.flat();
  const unshared = withoutMemberCertificates(others, await findMemberCertificates(workspace, others));
  return Map.groupBy(unshared, ({ subject }) => subject);
}

const maxShown = 10;

export function describeCertificatesOutsideKit(name: string, others: readonly LedgerEntry[]): readonly string[] {
  if (others.length === 0) return [];
  const shown = others.slice(0, maxShown);
  return [
    `older certificates of ${name} are still valid; ${command('cert revoke SERIAL')} revokes one:`,
    ...shown.map(({ serial, profile, notAfter }) => `  ${serial} ${profile}, expires ${notAfter}`),
    ...(others.length > maxShown ? [`  and more: ${command('cert list --subject', name)}`] : []),
  ];
}
