import { join } from 'node:path';
import { caAnnouncementTime, describeEntry, type InventoryEntry, needsRenewal } from '../certificates/due.ts';
import type { Workspace } from '../members/workspace.ts';
import { isFilesOnly } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';
import {
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorWarningFinding,
} from './finding.ts';

const isAboutExpiry = ({ code }: DoctorFinding): boolean => code === 'expired' || code === 'expires-soon';
const isAboutCaExpiry = ({ code }: DoctorFinding): boolean =>
  code === 'authority-expired' || code === 'outlives-authority';

function expiryFinding(entry: InventoryEntry, where: string): DoctorFinding {
  const code = entry.standing === 'expired' ? 'expired' : 'expires-soon';
  const create = code === 'expired' ? doctorErrorFinding : doctorWarningFinding;
  // The cluster does not depend on single certificates.
  const isAdvisory = entry.advisory === true || entry.kind === 'single';
  const found = (isAdvisory ? doctorAdvisoryFinding : create)(code, where, describeEntry(entry), entry.next);
  const isRenewable = entry.renewedBy === 'upkeep' && (entry.kind === 'file' || entry.kind === 'kubeadm');
  return isRenewable ? { ...found, command: ['cert', 'renew'] } : found;
}

/** Offers long-lived certificates for a cluster on hosts, until its plan makes the choice. */
export async function validityFindings({ plan, dirState, runtime }: Workspace): Promise<DoctorFinding[]> {
  const isOnHosts = isFilesOnly(plan) || (await runtime.driver.manager(dirState)) === 'ssh';
  if (plan.pki.longLived !== undefined || !isOnHosts || !runtime.layout.hasMemberFiles) return [];
  const what = `they last ${plan.pki.certDays} days, and could last as long as the CA`;
  const hint = `in the plan, set longLived: true under pki and for each application's user, and run ${command('apply')}; false ends this note`;
  return [doctorInfoFinding('renewal-avoidable', 'certificates', what, hint)];
}

/** The revoked certificates that members present, unless the TLS checks have reported them. Pure. */
export function revokedServerFindings(
  inventory: readonly InventoryEntry[],
  found: readonly DoctorFinding[],
): DoctorFinding[] {
  const reported = new Set(found.filter(({ code }) => code === 'revoked').map(({ where }) => where));
  return inventory
    .filter(({ kind, standing, where }) => kind === 'served' && standing === 'revoked' && !reported.has(where))
    .map(({ name, member, where, next }) =>
      doctorAdvisoryFinding('revoked', where, `${member?.name ?? name} presents a revoked certificate`, next),
    );
}

/** Adds what the inventory knows beyond the checks of files and endpoints, and gives those its hints. Pure. */
export function withExpiryFindings(
  found: readonly DoctorFinding[],
  inventory: readonly InventoryEntry[],
  dir: string,
  now: Date,
): readonly DoctorFinding[] {
  const placeOf = ({ kind, where }: InventoryEntry): string =>
    ['ca', 'portal-ca', 'crl', 'file', 'supplied'].includes(kind) ? join(dir, where) : where;
  const due = inventory.filter(needsRenewal);
  const hints = new Map(due.map((entry) => [placeOf(entry), entry.next]));
  const reported = new Set(found.filter(isAboutExpiry).map(({ where }) => where));
  // Other checks report unreadable files and unreachable servers.
  const unknown = inventory.filter(
    ({ kind, standing }) => standing === 'unknown' && ['kubeadm', 'device'].includes(kind),
  );
  const announced = inventory.filter(
    ({ kind, standing, certificate }) =>
      kind === 'ca' && standing === 'current' && certificate !== undefined && now >= caAnnouncementTime(certificate),
  );
  // A certificate that ends with its user's access is never due.
  const final = new Set(
    inventory.filter(({ standing, dueAt }) => standing === 'current' && dueAt === undefined).map(placeOf),
  );
  const hintOf = (each: DoctorFinding): string | undefined =>
    isAboutCaExpiry(each) ? inventory.find(({ kind }) => kind === 'ca')?.next : hints.get(each.where);
  const withInventoryHint = (each: DoctorFinding): DoctorFinding =>
    isAboutExpiry(each) || isAboutCaExpiry(each) ? { ...each, hint: hintOf(each) ?? each.hint } : each;
  return [
    ...announced.map((entry) => expiryFinding({ ...entry, advisory: true }, placeOf(entry))),
    ...found.filter((each) => !(isAboutExpiry(each) && final.has(each.where))).map(withInventoryHint),
    ...due.filter((entry) => !reported.has(placeOf(entry))).map((entry) => expiryFinding(entry, placeOf(entry))),
    ...unknown.map((entry) => doctorInfoFinding('expiry-unknown', entry.where, describeEntry(entry))),
  ];
}
