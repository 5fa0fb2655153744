// Carries revocations from discarded copies of DIR over to the copy that is kept.

import { join } from 'node:path';
import { authorityFiles, PkiError, pathExists, type RevocationEntry } from '#pki';
import { recordedRoster, writeRoster } from '../../access/records/roster.ts';
import { updateCrl } from '../../certificates/revoking.ts';
import { recordRemovalOfAdoptedUsers } from '../../dir/adoption.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import { readCrlSummary } from '../../dir/authority-history.ts';
import { readCompromisedKeys } from '../../dir/compromised-keys.ts';
import { onDisk } from '../../dir/dir-state.ts';
import { pkiFolder } from '../../dir/layout.ts';
import { draftPlan, noEdit } from '../../dir/plan-draft.ts';
import type { Session } from '../../dir/session.ts';
import { readUnconfirmedRevocations, updateUnconfirmedRevocations } from '../../dir/unconfirmed-revocations.ts';

interface Revocations {
  readonly entries: ReadonlyMap<string, RevocationEntry>;
  readonly crlNumber: number;
}

/**
 * Reads a DIR's revocations. If its ledger is missing or damaged, which a pull also repairs, the serial numbers come
 * from its CRL.
 */
async function readRevocations(dir: string, { now, report }: Session): Promise<Revocations> {
  if (!(await pathExists(join(dir, pkiFolder)))) return { entries: new Map(), crlNumber: 0 };
  try {
    return await withDirLedgers({ dir }, (ledgers) => ({
      entries: new Map(ledgers.flatMap((ledger) => [...ledger.revocations()])),
      crlNumber: ledgers[0].listState().number,
    }));
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    const crl = await readCrlSummary(join(dir, pkiFolder, authorityFiles.crlDer)).catch(() => undefined);
    if (crl === undefined) report.say(`warning: the revocations in ${dir} can't be read: ${error.message}`);
    const entry = { at: now().toISOString(), reason: 'unspecified', by: 'quorate pull' } as const;
    return {
      entries: new Map([...(crl?.serials ?? [])].map((serial) => [serial, entry])),
      crlNumber: crl?.number ?? 0,
    };
  }
}

/** Copies the IDs of compromised keys, because `target` may lack the certificates that identify those keys. */
async function mergeCompromisedKeys(source: string, target: string): Promise<void> {
  const ids = await readCompromisedKeys(source, { skipDamaged: true });
  if (ids.size > 0) await withDirLedgers({ dir: target }, ([ledger]) => ledger.addCompromisedKeys(ids));
}

/**
 * Revokes in `target` what only `source` has revoked. The CA key is needed only if there is something to revoke.
 * @returns The serial numbers that were added.
 */
export async function mergeRevocations(session: Session, source: string, target: string): Promise<readonly string[]> {
  await mergeCompromisedKeys(source, target);
  const { entries, crlNumber } = await readRevocations(source, session);
  if (entries.size === 0) return [];
  const present = (await readRevocations(target, session)).entries;
  const missing = new Map([...entries].filter(([serial]) => !present.has(serial)));
  if (missing.size === 0) return [];
  const { plan } = await draftPlan({ dir: target, dirState: onDisk(target) }, noEdit);
  const now = session.now();
  await updateCrl(
    { dir: target, dirState: onDisk(target), plan, now, passphrases: session.passphrases },
    async ({ ledger, certificate }) => {
      await ledger.adoptRevocations(missing);
      // Hosts may have the CRL of `source`, and would reject a CRL with a lower number.
      while (ledger.listState().number < crlNumber)
        await ledger.beginList({ now, authorityEnds: certificate.notAfter });
    },
    true,
  );
  const unconfirmed = (await readUnconfirmedRevocations(onDisk(source), now)).filter(({ serial }) =>
    missing.has(serial),
  );
  await updateUnconfirmedRevocations(onDisk(target), now, (own) => [...unconfirmed, ...own]);
  return [...missing.keys()];
}

/**
 * Records in `target` the users that only `source` has removed, so that no restore adds them again.
 * @returns The removed users that `target` still has. They are left alone, because the name may have been reused.
 */
export async function mergeRemovedUsers(source: string, target: string): Promise<readonly string[]> {
  const from = await recordedRoster(onDisk(source));
  const to = await recordedRoster(onDisk(target));
  if (from === undefined || to === undefined) return [];
  const missing = from.removed.filter(({ name }) => !from.users.some((user) => user.name === name));
  const current = missing.filter(({ name }) => to.users.some((user) => user.name === name));
  const added = missing.filter((user) => !current.includes(user) && !to.removed.some(({ name }) => name === user.name));
  await writeRoster(onDisk(target), { ...to, removed: [...to.removed, ...added] });
  await recordRemovalOfAdoptedUsers(
    onDisk(target),
    added.map(({ name }) => name),
  );
  return current.map(({ name }) => name);
}
