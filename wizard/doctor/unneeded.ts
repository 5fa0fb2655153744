// Valid certificates whose keys belong to no current member, portal or user. Only a revocation ends them before they
// expire.

import { join } from 'node:path';
import { type Certificate, haveSameKey, type Ledger, type LedgerEntry, PkiError, readCertificate } from '#pki';
import { hostAdminUri } from '../artifacts/members.ts';
import { portalArtifacts, portalCaName } from '../artifacts/portal.ts';
import { findCertificatePem, selectFromLedgers } from '../certificates/find.ts';
import { isFromPortal } from '../certificates/inventory/ledger.ts';
import { listCertificates } from '../certificates/managed.ts';
import { withDirLedgers } from '../dir/authority.ts';
import { readRotationStage } from '../dir/rotation-stage.ts';
import { pendingUploads } from '../members/runtime/runtime.ts';
import type { Workspace } from '../members/workspace.ts';
import { type Plan, usersOf } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { type DoctorFinding, doctorInfoFinding, doctorSkippedFinding } from './finding.ts';

/** Says what it was issued for; undefined for those of devices and `cert issue`, whose keys need not be in DIR. */
function describe(entry: LedgerEntry, plan: Plan, users: ReadonlySet<string>): string | undefined {
  const { profile, subject, names } = entry;
  const host = names.find((name) => name.startsWith(hostAdminUri('')))?.replace(hostAdminUri(''), '');
  if (host !== undefined) return `the certificate of root on the host of ${host}`;
  if (profile === 'client') return users.has(subject) ? `a certificate of ${subject}` : undefined;
  if (subject === portalCaName(plan)) return 'a CA of the portal';
  const isOfMember = profile === 'peer' || (profile === 'server' && names.includes('::1') && names.includes(subject));
  return isOfMember ? `a ${profile} certificate of ${subject}` : undefined;
}

async function readCurrent({ plan, dir, dirState }: Workspace): Promise<readonly Certificate[]> {
  const artifacts = [
    ...(await listCertificates(plan, dirState)).map(({ artifact }) => artifact),
    ...portalArtifacts(plan).filter(({ kind }) => kind === 'client-authority'),
  ];
  return mapConcurrent(artifacts, ({ path }) => readCertificate(join(dir, path)));
}

function findUnneeded(
  ledgers: readonly Ledger[],
  current: readonly Certificate[],
  plan: Plan,
  now: Date,
): DoctorFinding[] {
  const serials = new Set(current.map(({ serial }) => serial));
  const users = new Set(usersOf(plan).flatMap(({ name, key }) => (key === undefined ? [name] : [])));
  // Copies of a renewed certificate may be in use, and give no more access than their key already has.
  const hasCurrentKey = ({ serial, subject }: LedgerEntry): boolean => {
    const pem = findCertificatePem(ledgers, serial);
    return pem !== undefined && current.some((each) => each.commonName === subject && haveSameKey({ pem }, each));
  };
  return [...selectFromLedgers(ledgers, { now, states: ['issued'] })].flatMap((entry) => {
    const title = describe(entry, plan, users);
    if (title === undefined || serials.has(entry.serial) || hasCurrentKey(entry)) return [];
    if (isFromPortal(plan, ledgers, entry)) return [];
    const what = `${title} is valid until ${entry.notAfter.slice(0, 10)}, for a key that the plan does not use`;
    const hint = `once its host or client is retired: ${command('cert revoke', entry.serial)}`;
    return doctorInfoFinding('certificate-unneeded', `serial ${entry.serial}`, what, hint);
  });
}

/** None while members may still use other files than those in DIR, since a revocation would then stop them. */
export async function unneededCertificateFindings(workspace: Workspace): Promise<DoctorFinding[]> {
  const { plan, dir, dirState, now, runtime } = workspace;
  const { driver } = runtime;
  const others = [...(await driver.foreignMembers(dirState)), ...(await pendingUploads(workspace))];
  const skip = (why: string): DoctorFinding[] => [
    doctorSkippedFinding('the ledger', 'certificates of unused keys', why),
  ];
  if (others.length > 0) return skip('members use other files than those in DIR');
  if ((await readRotationStage(dir)) !== 'none') return skip('the CA is being rotated');
  try {
    const current = await readCurrent(workspace);
    return await withDirLedgers({ dir }, (ledgers) => findUnneeded(ledgers, current, plan, now()));
  } catch (error) {
    if (error instanceof PkiError || error instanceof WizardError) return skip(error.message);
    throw error;
  }
}
