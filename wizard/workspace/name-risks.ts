// A certificate signs in as the user of its name. So a removed user's name is held until their certificates are rejected.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { removedAdoptedUsers } from './adoption.js';
import { withDirLedger, withDirLedgers } from './authority.js';
import { pkiFolder } from './layout.js';
import { readUnconfirmedRevocations, type UnconfirmedRevocation } from './unconfirmed-revocations.js';

/** Why a certificate with this name may still be accepted. */
export interface NameRisk {
  readonly name: string;
  /** The user is from before the adoption, and no certificate was found that could be revoked. */
  readonly hasUnknownCertificate: boolean;
  /** The revocations that all members have to enforce. */
  readonly unconfirmed: readonly UnconfirmedRevocation[];
}

/** Whether a certificate from before the adoption is known for this name, so that it could be revoked. */
export async function hasKnownCertificate(dir: string, subject: string, now: Date): Promise<boolean> {
  if (!(await pathExists(join(dir, pkiFolder)))) return false;
  return withDirLedger({ dir }, (ledger) => {
    const found = [...ledger.select({ now, subject })].filter(({ foundAt }) => foundAt !== undefined);
    return found.length > 0 && found.every(({ revocation, notAfter }) => revocation || Date.parse(notAfter) <= +now);
  });
}

/** Of many certificates that were revoked at once, only some are recorded as unconfirmed. They stand for the others. */
async function unconfirmedByName(
  dir: string,
  names: readonly string[],
  now: Date,
): Promise<ReadonlyMap<string, readonly UnconfirmedRevocation[]>> {
  const all = await readUnconfirmedRevocations(dir, now);
  if (all.length === 0) return new Map();
  return withDirLedgers({ dir }, (ledgers) => {
    const byTime = new Map(all.map((each) => [ledgers[0].revocationOf(each.serial)?.at, each]));
    const unconfirmedOf = (subject: string): UnconfirmedRevocation[] => {
      const own = all.filter((each) => each.subject === subject);
      if (own.length > 0) return own;
      return ledgers
        .flatMap((ledger) => [...ledger.select({ now, subject })])
        .filter(({ notAfter }) => Date.parse(notAfter) > +now)
        .flatMap(({ revocation }) => (revocation && byTime.get(revocation.at)) ?? []);
    };
    return new Map(names.map((name) => [name, unconfirmedOf(name)]));
  });
}

/** Commands and the portal both decide by this. @returns nothing for the names that are safe to use */
export async function findNameRisks(dir: string, names: readonly string[], now: Date): Promise<readonly NameRisk[]> {
  if (names.length === 0) return [];
  const adopted = new Set(await removedAdoptedUsers(dir));
  const byName = await unconfirmedByName(dir, names, now);
  const risks: NameRisk[] = [];
  for (const name of names) {
    const hasUnknownCertificate = adopted.has(name) && !(await hasKnownCertificate(dir, name, now));
    const unconfirmed = byName.get(name) ?? [];
    if (hasUnknownCertificate || unconfirmed.length > 0) risks.push({ name, hasUnknownCertificate, unconfirmed });
  }
  return risks;
}
