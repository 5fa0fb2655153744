// A renewal leaves the previous certificate valid, so the ledger alone does not tell which one is current.

import { haveSameKey, type Ledger, type LedgerEntry, stateOf } from '#pki';
import { withDirLedgers } from '../dir/authority.ts';
import type { DirState } from '../dir/dir-state.ts';
import { certificateOwner } from '../plan/gateway-certificate.ts';
import type { Plan } from '../plan/plan.ts';
import { findCertificatePem, selectFromLedgers } from './find.ts';
import { isSuccessor } from './inventory/ledger.ts';
import { listCertificates, readCertificates } from './managed.ts';

/** Limits the work for a name with many certificates. */
const maxCompared = 20;

function findNewer(ledgers: readonly Ledger[], entry: LedgerEntry, now: Date): LedgerEntry[] {
  const { subject, profile, at } = entry;
  const newest: LedgerEntry[] = [];
  for (const each of selectFromLedgers(ledgers, { now, subject, profiles: [profile], order: 'issue', reverse: true }))
    if (certificateOwner(each) === certificateOwner(entry) && newest.push(each) === maxCompared) break;
  return newest.filter((each) => each.at > at && stateOf(each, now) === 'issued');
}

function shareKey(ledgers: readonly Ledger[], ...pair: readonly [LedgerEntry, LedgerEntry]): boolean {
  const [a, b] = pair.map(({ serial }) => findCertificatePem(ledgers, serial));
  return a !== undefined && b !== undefined && haveSameKey({ pem: a }, { pem: b });
}

/**
 * Finds the successors of valid certificates: a newer one for the same key, or the one that DIR has in their place.
 * @returns their serial numbers, by that of the replaced certificate
 */
export async function findSuccessors(
  entries: readonly LedgerEntry[],
  readPlan: () => Promise<Plan | undefined>,
  dirState: DirState,
  now: Date,
): Promise<ReadonlyMap<string, string>> {
  const { dir } = dirState;
  const candidates = await withDirLedgers({ dir }, (ledgers) =>
    entries
      .filter((entry) => stateOf(entry, now) === 'issued')
      .map((entry) => ({ entry, newer: findNewer(ledgers, entry, now) }))
      .filter(({ newer }) => newer.length > 0),
  );
  if (candidates.length === 0) return new Map();
  const plan = await readPlan();
  const subjects = new Set(candidates.map(({ entry }) => entry.subject));
  const listed = plan === undefined ? [] : await listCertificates(plan, dirState);
  const files = listed.filter(({ artifact }) => subjects.has(artifact.request.commonName));
  // The ledger can be listed with damaged files, too.
  const held = await readCertificates(files, dir, now).catch(() => []);
  const inDir = new Set(held.map(({ certificate }) => certificate?.serial));
  return withDirLedgers({ dir }, (ledgers) => {
    const successors = new Map<string, string>();
    for (const { entry, newer } of candidates) {
      const replaces = (each: LedgerEntry): boolean =>
        inDir.has(each.serial) ? isSuccessor(ledgers, each, entry, now) : shareKey(ledgers, each, entry);
      const successor = inDir.has(entry.serial) ? undefined : newer.find(replaces);
      if (successor !== undefined) successors.set(entry.serial, successor.serial);
    }
    return successors;
  });
}
