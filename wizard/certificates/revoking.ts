import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type Authority, type Ledger, type LedgerEntry, renewRevocationList } from '#pki';
import { copyCrl, readCrl } from '../artifacts/kinds/files.js';
import { digestIfPresent, digestOf } from '../artifacts/reference.js';
import { type Opener, withAuthorityOf } from '../dir/authority.js';
import { memberRevocations, oldPkiFolder, pkiFolder } from '../dir/layout.js';
import { aloneIn } from '../dir/lock.js';
import { stageOf } from '../dir/rotation-stage.js';
import { WizardError } from '../errors.js';
import type { Finding } from '../finding.js';
import type { Plan } from '../plan/plan.js';
import { findEntries } from './find.js';

/** A member's copy of the revocation list. */
export interface RevocationCopy {
  readonly member: string;
  /** Relative to DIR. */
  readonly path: string;
  readonly state: 'current' | 'outdated' | 'missing';
}

export async function inspectCopies(plan: Plan, dir: string): Promise<readonly RevocationCopy[]> {
  const current = digestOf(await readCrl(dir));
  return Promise.all(
    plan.members.map(async ({ name }) => {
      const path = memberRevocations(plan.cluster.run, name);
      const digest = await digestIfPresent(join(dir, path)).catch(() => 'unreadable');
      if (digest === undefined) return { member: name, path, state: 'missing' };
      return { member: name, path, state: digest === current ? 'current' : 'outdated' };
    }),
  );
}

/** Updates every member's copy. @returns those that were outdated */
export async function deliver(plan: Plan, dir: string): Promise<readonly RevocationCopy[]> {
  const stale = (await inspectCopies(plan, dir)).filter(({ state }) => state !== 'current');
  for (const { path } of stale) await copyCrl(dir, path);
  return stale;
}

interface ListJob extends Opener {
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
  readonly delivered: readonly RevocationCopy[];
}

/**
 * Changes the ledger under DIR's lock, signs a new revocation list if needed, and copies it to the members' trees. Revocations are
 * recorded first, so after an interruption the same command continues.
 *
 * @throws WizardError `busy`, `rotation` · PkiError
 */
export async function withList<Result>(
  job: ListJob,
  change: (authority: Authority) => Promise<Result>,
  always: boolean,
): Promise<ListOutcome<Result>> {
  const { dir, plan } = job;
  return aloneIn(dir, {}, async () => {
    if ((await stageOf(dir)) === 'leaves-replaced') throw betweenAuthorities();
    const changed = await changeLedger(job, pkiFolder, change, always);
    return { ...changed, delivered: await deliver(plan, dir) };
  });
}

/** The newly revoked serial numbers. */
export interface Revoked extends ListOutcome<readonly string[]> {
  /** Those of them that members reject only after `cert rotate-ca --finish`. */
  readonly later: readonly string[];
}

/**
 * Revokes the chosen certificates in the ledger of every trusted CA. While the CA is being replaced, members use the revocation list
 * of the old one, so they reject certificates of the new one only later.
 * @throws like `withList`
 */
export async function revokeEverywhere(
  job: ListJob,
  choose: (ledger: Ledger) => readonly LedgerEntry[],
): Promise<Revoked> {
  const { dir, plan, now } = job;
  const revoke = ({ ledger }: Authority): Promise<readonly string[]> =>
    ledger.revoke(
      choose(ledger).map(({ serial }) => serial),
      'cessation-of-operation',
      now,
    );
  return aloneIn(dir, {}, async () => {
    const isReplacing = (await stageOf(dir)) === 'leaves-replaced';
    const old = isReplacing ? await changeLedger(job, oldPkiFolder, revoke, false) : undefined;
    const { result, listed } = await changeLedger(job, pkiFolder, revoke, false);
    return {
      result: [...(old?.result ?? []), ...result],
      later: isReplacing ? result : [],
      listed: isReplacing ? old?.listed : listed,
      delivered: await deliver(plan, dir),
    };
  });
}

/** Changes the ledger of the CA in the folder `caFolder`, and signs a new revocation list if needed. */
async function changeLedger<Result>(
  job: ListJob,
  caFolder: string,
  change: (authority: Authority) => Promise<Result>,
  always: boolean,
): Promise<Omit<ListOutcome<Result>, 'delivered'>> {
  const { dir, now, days } = job;
  return withAuthorityOf(job, caFolder, async (authority) => {
    const result = await change(authority);
    const due = always || authority.ledger.listState().pending;
    const listed = due ? await renewRevocationList({ authority, folder: join(dir, caFolder), now, days }) : undefined;
    return { result, listed };
  });
}

function betweenAuthorities(): WizardError {
  const what = 'the CA is being replaced: until that is finished, members use the revocation list of the old CA';
  const hint = 'run quorate cert rotate-ca --finish, then revoke';
  return new WizardError('rotation', what, { hint });
}

/** Whether it is the portal's CA, which is below the one of DIR. */
function isForClients(ledger: Ledger, serial: string): boolean {
  const pem = ledger.certificateOf(serial);
  return pem !== undefined && (new X509Certificate(pem).keyUsage ?? []).length > 0;
}

/**
 * Finds the certificates to revoke, without duplicates; includes those that are already revoked.
 * @throws WizardError `no-such-certificate`, `not-revocable`, with all mistakes
 */
export function chooseEntries(ledger: Ledger, wanted: readonly string[], now: Date): readonly LedgerEntry[] {
  const chosen = new Map<string, LedgerEntry>();
  const wrong: (Finding & { readonly code: 'no-such-certificate' | 'not-revocable' })[] = [];
  for (const each of wanted) {
    try {
      for (const entry of findEntries(ledger, each, now)) chosen.set(entry.serial, entry);
    } catch (error) {
      if (!(error instanceof WizardError) || error.hint === undefined) throw error;
      wrong.push({ code: 'no-such-certificate', what: error.message, hint: error.hint });
    }
  }
  for (const { serial, profile, subject } of chosen.values()) {
    if ((profile !== 'root' && profile !== 'intermediate') || isForClients(ledger, serial)) continue;
    const what = `${serial} is the CA certificate (${subject}), which can't revoke itself`;
    const hint = 'quorate cert rotate-ca replaces the CA';
    wrong.push({ code: 'not-revocable', what, hint });
  }
  const [first] = wrong;
  if (first === undefined) return [...chosen.values()];
  const hint = [...new Set(wrong.map((each) => each.hint))].join('; ');
  throw new WizardError(first.code, wrong.map(({ what }) => what).join('; '), { wanted, hint });
}
