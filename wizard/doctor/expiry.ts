import { join } from 'node:path';
import { describeEntry, type InventoryEntry, needsRenewal } from '../certificates/inventory/entry.js';
import {
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorWarningFinding,
} from './finding.js';

const isAboutExpiry = ({ code }: DoctorFinding): boolean => code === 'expired' || code === 'expires-soon';

function expiryFinding(entry: InventoryEntry, where: string): DoctorFinding {
  const code = entry.standing === 'expired' ? 'expired' : 'expires-soon';
  const create = code === 'expired' ? doctorErrorFinding : doctorWarningFinding;
  // The cluster does not depend on single certificates.
  const isAdvisory = entry.advisory === true || entry.kind === 'single';
  const found = (isAdvisory ? doctorAdvisoryFinding : create)(code, where, describeEntry(entry), entry.next);
  const isRenewable = entry.renewedBy === 'upkeep' && (entry.kind === 'file' || entry.kind === 'kubeadm');
  return isRenewable ? { ...found, command: ['cert', 'renew'] } : found;
}

/** Adds what the inventory knows beyond the checks of files and endpoints, and gives those its hints. Pure. */
export function withExpiryFindings(
  found: readonly DoctorFinding[],
  inventory: readonly InventoryEntry[],
  dir: string,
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
  return [
    ...found.map((each) => (isAboutExpiry(each) ? { ...each, hint: hints.get(each.where) ?? each.hint } : each)),
    ...due.filter((entry) => !reported.has(placeOf(entry))).map((entry) => expiryFinding(entry, placeOf(entry))),
    ...unknown.map((entry) => doctorInfoFinding('expiry-unknown', entry.where, describeEntry(entry))),
  ];
}
