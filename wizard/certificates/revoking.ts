import assert from 'node:assert';
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import {
  type Authority,
  haveSameKey,
  type Ledger,
  type LedgerEntry,
  publicKeyOf,
  renewRevocationList,
  stateOf,
} from '#pki';
import { copyCrl } from '../artifacts/kinds/files.ts';
import { readMemberCrl } from '../artifacts/member-trust.ts';
import { digestIfPresent, digestOf } from '../artifacts/reference.ts';
import { type AuthorityContext, openDirAuthority } from '../dir/authority.ts';
import { readCompromisedKeys } from '../dir/compromised-keys.ts';
import { withLock } from '../dir/lock.ts';
import { finishCaSwap, listCaFolders } from '../dir/rotation-stage.ts';
import { runtimeFor } from '../members/runtime/runtimes.ts';
import type { Plan } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { Finding } from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import { beginWork } from '../util/errors/work.ts';
import { entryForEarlierSerial, findCertificatePem, findLedgerEntries, selectFromLedgers } from './find.ts';

/** A member's copy of the revocation list. */
export interface MemberCrlCopy {
  readonly member: string;
  /** Relative to DIR. */
  readonly path: string;
  readonly state: 'current' | 'outdated' | 'missing';
}

export async function inspectCrlCopies(plan: Plan, dir: string): Promise<readonly MemberCrlCopy[]> {
  if (!runtimeFor(plan).layout.hasMemberFiles) return [];
  const current = digestOf(await readMemberCrl(dir, plan.cluster.engine));
  return Promise.all(
    plan.members.map(async ({ name }) => {
      const path = runtimeFor(plan).layout.crlPath(name);
      const digest = await digestIfPresent(join(dir, path)).catch(() => 'unreadable');
      if (digest === undefined) return { member: name, path, state: 'missing' };
      return { member: name, path, state: digest === current ? 'current' : 'outdated' };
    }),
  );
}

/**
 * Updates every member's copy.
 * @returns those that were outdated
 */
export async function distributeCrl(plan: Plan, dir: string): Promise<readonly MemberCrlCopy[]> {
  const stale = (await inspectCrlCopies(plan, dir)).filter(({ state }) => state !== 'current');
  for (const { path } of stale) await copyCrl(dir, path, plan.cluster.engine);
  return stale;
}

interface ListJob extends AuthorityContext {
  readonly plan: Plan;
  readonly now: Date;
  /** Validity of this and later lists. */
  readonly days?: number | undefined;
}

/** The result of a change to the ledger. */
interface ListOutcome<Result> {
  readonly result: Result;
  /** Entries on the new list; undefined if no new one was needed. */
  readonly listed: number | undefined;
  /** The members' copies that were updated. */
  readonly delivered: readonly MemberCrlCopy[];
}

/**
 * Changes the ledger of the signing CA under DIR's lock, signs a new revocation list if needed, and copies it to the
 * members' trees. Revocations are recorded first, so after an interruption the same command continues.
 *
 * @throws {@link WizardError} `busy`
 * @throws {@link PkiError}
 */
export async function updateCrl<Result>(
  job: ListJob,
  change: (authority: Authority, ledgers: readonly Ledger[]) => Promise<Result>,
  always: boolean,
): Promise<ListOutcome<Result>> {
  const { dir, plan } = job;
  return withLock(dir, {}, async () => {
    const changed = await changeLedgers(job, change, always);
    return { ...changed, delivered: await distributeCrl(plan, dir) };
  });
}

/** The newly revoked serial numbers. */
export type RevocationResult = ListOutcome<readonly string[]>;

/**
 * Revokes the certificates that `choose` finds in the ledger of any trusted CA.
 * @throws The errors of `updateCrl`
 */
export async function revokeInAllCas(
  job: ListJob,
  choose: (ledger: Ledger) => readonly LedgerEntry[],
): Promise<RevocationResult> {
  const revoke = ({ ledger }: Authority, ledgers: readonly Ledger[]): Promise<readonly string[]> => {
    const serials = new Set(ledgers.flatMap((each) => choose(each)).map(({ serial }) => serial));
    return ledger.revoke([...serials], 'cessation-of-operation', job.now);
  };
  return updateCrl(job, revoke, false);
}

/** Copies revocations between the CAs of a rotation, without updating the members' files. Needs DIR's lock. */
export async function syncRevocationsBetweenCas(job: ListJob, always: boolean): Promise<void> {
  await changeLedgers(job, async () => undefined, always);
}

interface Opened {
  readonly folder: string;
  readonly authority: Authority;
}

async function changeLedgers<Result>(
  job: ListJob,
  change: (authority: Authority, ledgers: readonly Ledger[]) => Promise<Result>,
  always: boolean,
): Promise<Omit<ListOutcome<Result>, 'delivered'>> {
  await finishCaSwap(job.dir);
  const opened: Opened[] = [];
  try {
    for (const folder of await listCaFolders(job.dir))
      opened.push({ folder, authority: await openDirAuthority(job, folder) });
    const [signing] = opened;
    assert(signing);
    const ledgers = opened.map(({ authority }) => authority.ledger);
    beginWork();
    const result = await change(signing.authority, ledgers);
    if (ledgers.length > 1) {
      const revocations = new Map(ledgers.flatMap((ledger) => [...ledger.revocations()]));
      for (const ledger of ledgers) await ledger.adoptRevocations(revocations);
    }
    const compromised = await readCompromisedKeys(job.dir, { skipDamaged: true });
    for (const ledger of ledgers) await ledger.addCompromisedKeys(compromised);
    return { result, listed: await renewLists(job, opened, always) };
  } finally {
    for (const { authority } of opened) await authority.close();
  }
}

/**
 * Signs new lists if needed. All get the same number, so that the numbers that members see keep increasing when the CA
 * changes.
 * @returns the entries on the signing CA's list; undefined if no new one was needed
 */
async function renewLists(job: ListJob, opened: readonly Opened[], always: boolean): Promise<number | undefined> {
  const states = opened.map(({ authority }) => authority.ledger.listState());
  const after = Math.max(...states.map(({ number }) => number));
  if (!always && states.every(({ pending, number }) => !pending && number === after)) return undefined;
  const days = job.days ?? states.find((state) => state.days !== undefined)?.days;
  const listed: number[] = [];
  for (const { folder, authority } of opened)
    listed.push(await renewRevocationList({ authority, folder: join(job.dir, folder), now: job.now, days, after }));
  return listed[0];
}

const clientAuthOid = '1.3.6.1.5.5.7.3.2';

/** Whether it is the portal's CA, which is below the one of DIR. */
function isForClients(ledgers: readonly Ledger[], serial: string): boolean {
  const pem = findCertificatePem(ledgers, serial);
  return pem !== undefined && new X509Certificate(pem).keyUsage?.join() === clientAuthOid;
}

/** The valid certificates that another CA of a rotation has issued for the same key. They give the same access. */
export function findSameKeyCertificates(
  ledgers: readonly Ledger[],
  entry: LedgerEntry,
  now: Date,
): readonly LedgerEntry[] {
  const others = ledgers.filter((ledger) => ledger.find(entry.serial) === undefined);
  const own = others.length === 0 ? undefined : findCertificatePem(ledgers, entry.serial);
  if (own === undefined) return [];
  return findValidWithKey(others, entry.subject, own, now);
}

/** The valid certificates of all CAs for the keys of these entries, under any name. */
export function findCertificatesForKeys(
  ledgers: readonly Ledger[],
  entries: readonly LedgerEntry[],
  now: Date,
): readonly LedgerEntry[] {
  const keys = entries.flatMap(({ serial }) => {
    const pem = findCertificatePem(ledgers, serial);
    return (pem === undefined ? undefined : publicKeyOf({ pem })) ?? [];
  });
  return ledgers.flatMap((ledger) => ledger.validForKeys(keys, now));
}

/** @param own - a certificate with that key, as PEM */
export function findValidWithKey(ledgers: readonly Ledger[], subject: string, own: string, now: Date): LedgerEntry[] {
  return [...selectFromLedgers(ledgers, { now, subject })].filter((other) => {
    const pem = stateOf(other, now) === 'issued' ? findCertificatePem(ledgers, other.serial) : undefined;
    return pem !== undefined && haveSameKey({ pem: own }, { pem });
  });
}

/**
 * Finds the certificates to revoke, without duplicates; includes those that are already revoked.
 * @throws {@link WizardError} `no-such-certificate`, `not-revocable`, listing all problems
 */
export function selectLedgerEntries(
  ledgers: readonly Ledger[],
  wanted: readonly string[],
  now: Date,
): readonly LedgerEntry[] {
  const chosen = new Map<string, LedgerEntry>();
  const wrong: (Finding & { readonly code: 'no-such-certificate' | 'not-revocable' })[] = [];
  for (const each of wanted) {
    try {
      for (const entry of findLedgerEntries(ledgers, each, now)) chosen.set(entry.serial, entry);
    } catch (error) {
      if (!(error instanceof WizardError) || error.hint === undefined) throw error;
      const earlier = entryForEarlierSerial(ledgers, each, now);
      if (earlier !== undefined) chosen.set(earlier.serial, earlier);
      else wrong.push({ code: 'no-such-certificate', what: error.message, hint: error.hint });
    }
  }
  for (const { serial, profile, subject } of chosen.values()) {
    if ((profile !== 'root' && profile !== 'intermediate') || isForClients(ledgers, serial)) continue;
    const what = `${serial} is the CA certificate (${subject}), which can't revoke itself`;
    const hint = `${command('cert rotate-ca')} replaces the CA`;
    wrong.push({ code: 'not-revocable', what, hint });
  }
  const [first] = wrong;
  if (first === undefined) return [...chosen.values()];
  const hint = [...new Set(wrong.map((each) => each.hint))].join('; ');
  throw new WizardError(first.code, wrong.map(({ what }) => what).join('; '), { wanted, hint });
}
