// A certificate signs in as the user of its name. So a removed user's name is held until their certificates are
// rejected.

import { join } from 'node:path';
import { pathExists, stateOf } from '#pki';
import { type AdoptedUser, readAdoptedUsers } from './adoption.js';
import { withDirLedger, withDirLedgers } from './authority.js';
import { pkiFolder } from './layout.js';
import { readUnconfirmedRevocations, type UnconfirmedRevocation } from './unconfirmed-revocations.js';

/** Why a certificate with this name may still be accepted. */
export interface NameRisk {
  readonly name: string;
  /** The user is from before the adoption, and their certificate was not found, or not revoked. */
  readonly hasUnknownCertificate: boolean;
  /** The revocations that all members have to enforce. */
  readonly unconfirmed: readonly UnconfirmedRevocation[];
}

async function mayHaveValidCertificate(dir: string, user: AdoptedUser, now: Date): Promise<boolean> {
  if (!(await pathExists(join(dir, pkiFolder)))) return true;
  return withDirLedger({ dir }, (ledger) => {
    // Certificates that Quorate issues for a member are not revoked with a user either.
    const found = [...ledger.select({ now, subject: user.name })].filter(
      ({ foundAt, profile }) => foundAt !== undefined || profile === 'server' || profile === 'peer',
    );
    if (found.length === 0) return user.hadOnlyPassword !== true;
    return found.some((entry) => stateOf(entry, now) === 'issued');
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

/**
 * Commands and the portal both decide by this.
 * @returns nothing for the names that are safe to use
 */
export async function findNameRisks(dir: string, names: readonly string[], now: Date): Promise<readonly NameRisk[]> {
  if (names.length === 0) return [];
  const adopted = new Map((await readAdoptedUsers(dir)).map((user) => [user.name, user]));
  const byName = await unconfirmedByName(dir, names, now);
  const risks: NameRisk[] = [];
  for (const name of names) {
    const user = adopted.get(name);
    const hasUnknownCertificate = user?.isRemoved === true && (await mayHaveValidCertificate(dir, user, now));
    const unconfirmed = byName.get(name) ?? [];
    if (hasUnknownCertificate || unconfirmed.length > 0) risks.push({ name, hasUnknownCertificate, unconfirmed });
  }
  return risks;
}
