// A certificate signs in as whichever user has its common name. A removed user's name therefore can't be reused until
// all members reject that user's certificates.

import { join } from 'node:path';
import { pathExists, stateOf } from '#pki';
import { type AdoptedUser, readAdoptedUsers } from './adoption.ts';
import { withDirLedger, withDirLedgers } from './authority.ts';
import type { DirState } from './dir-state.ts';
import { pkiFolder } from './layout.ts';
import { readUnconfirmedRevocations, type UnconfirmedRevocation } from './unconfirmed-revocations.ts';

/** Why a certificate with this name may still be accepted. */
export interface NameRisk {
  readonly name: string;
  /** The user existed before the adoption, and their certificate was not found or is not revoked. */
  readonly hasUnknownCertificate: boolean;
  /** The revocations of this name that some member has not been seen to enforce. */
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

/**
 * Returns each name's unconfirmed revocations. If many certificates are revoked at once, only a sample is recorded. A
 * name without a record of its own therefore gets the record that has the same revocation time.
 */
async function unconfirmedByName(
  dirState: DirState,
  names: readonly string[],
  now: Date,
): Promise<ReadonlyMap<string, readonly UnconfirmedRevocation[]>> {
  const { dir } = dirState;
  const all = await readUnconfirmedRevocations(dirState, now);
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
 * Returns a risk for each name that is not safe to give to a new user. Commands and the portal both use this rule.
 * @returns No entry for a name that is safe.
 */
export async function findNameRisks(
  dirState: DirState,
  names: readonly string[],
  now: Date,
): Promise<readonly NameRisk[]> {
  if (names.length === 0) return [];
  const adopted = new Map((await readAdoptedUsers(dirState)).map((user) => [user.name, user]));
  const byName = await unconfirmedByName(dirState, names, now);
  const risks: NameRisk[] = [];
  for (const name of names) {
    const user = adopted.get(name);
    const hasUnknownCertificate = user?.isRemoved === true && (await mayHaveValidCertificate(dirState.dir, user, now));
    const unconfirmed = byName.get(name) ?? [];
    if (hasUnknownCertificate || unconfirmed.length > 0) risks.push({ name, hasUnknownCertificate, unconfirmed });
  }
  return risks;
}
