// Certificates that an imported CA has issued without Quorate. Their keys are not in DIR, and nothing renews them.

import { basename, join } from 'node:path';
import type { Certificate, Ledger, LedgerEntry } from '#pki';
import { dayMs, haveSameKey, isNonRegularFile, readCertificates } from '#pki';
import { adminFiles } from '../../dir/admin-files.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { Plan } from '../../plan/plan.ts';
import { kitUsersOf } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { findExistingCertificates } from '../ca-history.ts';
import type { InventoryEntry, Observation } from '../due.ts';
import { parseValidity } from '../due.ts';
import { findCertificatePem, ledgerEntryName, selectFromLedgers } from '../find.ts';

/** Whatever its lifetime, because a person has to replace it. */
const noticeMs = 30 * dayMs;

/** The certificate that has replaced it in its file. */
async function readRenewal({ foundAt = '', subject, notAfter }: LedgerEntry): Promise<Certificate | undefined> {
  if (await isNonRegularFile(foundAt).catch(() => true)) return undefined;
  const [present] = await readCertificates(foundAt).catch(() => []);
  return present?.commonName === subject && present.notAfter > new Date(notAfter) ? present : undefined;
}

function isKeyRecertified(ledgers: readonly Ledger[], { serial, subject, notAfter }: LedgerEntry, now: Date): boolean {
  const own = findCertificatePem(ledgers, serial);
  return [...selectFromLedgers(ledgers, { now, subject, states: ['issued'] })].some((other) => {
    const pem = other.notAfter > notAfter ? findCertificatePem(ledgers, other.serial) : undefined;
    return pem !== undefined && own !== undefined && haveSameKey({ pem }, { pem: own });
  });
}

export async function observeFound(
  plan: Plan,
  ledgers: readonly Ledger[],
  entries: readonly LedgerEntry[],
  now: Date,
): Promise<Observation[]> {
  // One that had expired before it was found has no client.
  const used = entries.filter(({ at, notAfter }) => at < notAfter);
  const observed = await mapConcurrent(used, async (entry): Promise<Observation[]> => {
    const renewal = await readRenewal(entry);
    if (renewal !== undefined && findCertificatePem(ledgers, renewal.serial) !== undefined) return [];
    const certificate = renewal ?? { serial: entry.serial, ...parseValidity(entry) };
    const name = ledgerEntryName(entry);
    const replace = kitUsersOf(plan).some((user) => user.name === name)
      ? `give its client the kit in users/${name}`
      : `${command('user add', name, '--role', 'ROLE')} creates a kit for its client`;
    return [
      {
        kind: 'single',
        name: `ledger/${entry.profile}/${name}/${entry.serial}`,
        label: `${entry.profile} ${name} (${entry.foundAt})`,
        title: `the certificate of ${name} (${entry.foundAt})`,
        where: `serial ${certificate.serial}`,
        certificate,
        dueFrom: new Date(+certificate.notAfter - noticeMs),
        renewedBy: 'administrator',
        next: `${replace}; once it is no longer used: ${command('cert revoke', entry.serial)}`,
        // Members' certificates are observed at their ports, but a client may share one.
        advisory: entry.profile === 'server' || isKeyRecertified(ledgers, entry, now),
      },
    ];
  });
  return observed.flat();
}

/**
 * Until the CA is imported there is no ledger, so the clients' files are read each time.
 * @param known - the entries of DIR, which has a copy of the administrator's certificate
 */
export async function observeUnrecorded(
  { plan, dir, dirState, now }: Workspace,
  known: readonly InventoryEntry[],
): Promise<Observation[]> {
  const cas = await readCertificates(join(dir, (await adminFiles(dir)).ca)).catch(() => []);
  const serials = new Set(known.map(({ certificate }) => certificate?.serial));
  const observed: Observation[] = [];
  for (const { certificate, profile, path } of await findExistingCertificates(plan, dirState, cas)) {
    const { serial, commonName, notAfter } = certificate;
    // Members' certificates are observed at their ports. One that expired long ago has no client.
    if (profile === 'server' || serials.has(serial) || +notAfter + noticeMs < +now()) continue;
    serials.add(serial);
    observed.push({
      kind: 'single',
      name: `client/${quoteIfNeeded(commonName)}/${serial}`,
      label: `client ${quoteIfNeeded(commonName)} (${basename(path)})`,
      title: `the certificate of ${quoteIfNeeded(commonName)} (${path})`,
      where: path,
      certificate,
      dueFrom: new Date(+notAfter - noticeMs),
      renewedBy: 'administrator',
      next: 'renew that file with the tool that issued it, or remove it if it is no longer used',
    });
  }
  return observed;
}
