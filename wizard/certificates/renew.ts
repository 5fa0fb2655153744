import { dirname, join } from 'node:path';
import {
  authorityFiles,
  certificatesOf,
  dayMs,
  keyIdOf,
  type Ledger,
  type LedgerEntry,
  pathExists,
  profileName,
  publicKeyOf,
  replaceKeyPair,
  resolveProfile,
} from '#pki';
import { isRevokedKey, openIssuer } from '../artifacts/issuer.ts';
import type { KeyPairArtifact } from '../artifacts/kinds/certificate.ts';
import { handlerOf } from '../artifacts/kinds.ts';
import { ArtifactRunContext } from '../artifacts/run-context.ts';
import { withDirLedger, withDirLedgers } from '../dir/authority.ts';
import { readKnownChains } from '../dir/authority-history.ts';
import { requireRevocationRecords } from '../dir/compromised-keys.ts';
import { issuedFolder, membersFolder } from '../dir/layout.ts';
import { takeLock } from '../dir/lock.ts';
import type { Session } from '../dir/session.ts';
import { requirePeerNameKept } from '../members/runtime/peer-domain.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { beginWork } from '../util/errors/work.ts';
import { withResource } from '../util/resources.ts';
import type { ManagedCertificate } from './managed.ts';

interface RenewOptions extends Pick<Session, 'dir' | 'dirState' | 'now' | 'passphrases' | 'signal'> {
  readonly held: readonly ManagedCertificate[];
  /** Validity; by default the plan's. */
  readonly days: number | undefined;
  /** Creates new keys; otherwise only revoked keys are replaced. */
  readonly newKey: boolean;
  readonly progress: (done: number, name: string) => void;
}

// A certificate of `cert issue` is renewed for as long as it was valid, unless the expiry of its CA had shortened that.

/**
 * The validity of a certificate's successor.
 * @throws {@link PkiError} `ledger-damaged`
 */
async function renewalDays(dir: string, { artifact, certificate }: ManagedCertificate, now: Date): Promise<number> {
  const { days, profile, commonName: subject } = artifact.request;
  if (certificate === undefined || !artifact.path.startsWith(issuedFolder(''))) return days;
  const chains = await readKnownChains(dir);
  const caExpiries = new Set(chains.flatMap(certificatesOf).map(({ notAfter }) => notAfter.toISOString()));
  const earlier: LedgerEntry[] = [];
  for (const { folder } of chains) {
    if (!(await pathExists(join(dir, folder, authorityFiles.ledger)))) continue;
    await withDirLedger(
      { dir },
      (ledger) => {
        // The CA's certificate may have been extended since.
        for (const { notAfter } of ledger.select({ now, profiles: ['root', 'intermediate'] })) caExpiries.add(notAfter);
        earlier.push(...ledger.select({ now, subject, profiles: [profileName(profile)] }));
      },
      folder,
    );
  }
  if (!caExpiries.has(certificate.notAfter.toISOString())) return days;
  const [whole] = earlier.filter(({ notAfter }) => !caExpiries.has(notAfter)).sort((a, b) => b.at.localeCompare(a.at));
  const { daysDefault, daysMax } = resolveProfile(profile);
  const intended = whole && Math.round((Date.parse(whole.notAfter) - Date.parse(whole.notBefore)) / dayMs);
  return Math.min(daysMax, Math.max(days, intended ?? daysDefault));
}

/**
 * Renews certificates. Readers find either the old or the new certificate; with a new key there is a moment in which
 * only the key is new.
 *
 * @returns notes for the user
 * @throws {@link WizardError} `busy`, `usage`, `cancelled`
 * @throws {@link PkiError}
 */
export async function renewManagedCertificates(options: RenewOptions): Promise<readonly string[]> {
  const { dir, dirState, held, newKey, now, passphrases, signal, progress } = options;
  if (newKey) refuseElsewhere(held);
  else if (held.length > 0) refuseCompromised(held, await requireRevocationRecords(dir));
  // A new key needs neither of the old files, but it does need the rest of a kit or a member's folder.
  refuseMissing(newKey ? await withoutFolder(dir, held) : held);
  await refuseRevokedElsewhere(dir, held, now());
  for (const { artifact } of held)
    if (artifact.path.startsWith(membersFolder)) await requirePeerNameKept(dir, artifact.request.names);
  return withResource(new AsyncDisposableStack(), async (opened) => {
    opened.use(await takeLock(dir));
    const run = opened.use(new ArtifactRunContext({ dir, dirState, now, passphrases }));
    const notes: string[] = [];
    const renewals = await mapConcurrent(
      held,
      async (each) => ({ ...each, days: options.days ?? (await renewalDays(dir, each, now())) }),
      1,
    );
    for (const [done, { name, artifact: planned, days }] of renewals.entries()) {
      if (signal.aborted) throw cancelled(done, held.length);
      progress(done, name);
      const artifact = { ...planned, request: { ...planned.request, days } };
      if (newKey && artifact.kind === 'key-pair') notes.push(...(await withNewKey(run, artifact)));
      else notes.push(...(await handlerOf(artifact).take(run, 'renew')));
      beginWork();
    }
    return notes;
  });
}

async function withNewKey(run: ArtifactRunContext, artifact: KeyPairArtifact): Promise<readonly string[]> {
  const { path, keyPath, keyType, request, title } = artifact;
  const issued = await (await openIssuer(run, artifact)).issue({ ...request, keyType, now: run.now() });
  await replaceKeyPair({ certificate: join(run.dir, path), key: join(run.dir, keyPath) }, issued);
  return issued.notes.map((note) => `${title}: ${note}`);
}

function refuseElsewhere(held: readonly ManagedCertificate[]): void {
  const elsewhere = held.filter(({ artifact }) => artifact.kind === 'certificate').map(({ name }) => name);
  if (elsewhere.length === 0) return;
  const what = `can't create new keys for ${elsewhere.join(', ')}: these users keep their own`;
  const hint = 'ask them to run quorate user request NAME, or renew without --new-key';
  throw new WizardError('key-elsewhere', what, { elsewhere, hint });
}

/** A revoked key is replaced, which only its user can do if DIR does not have it. */
async function refuseRevokedElsewhere(dir: string, held: readonly ManagedCertificate[], now: Date): Promise<void> {
  for (const { name, artifact, certificate, standing } of held) {
    const key = certificate && publicKeyOf(certificate);
    if (artifact.kind !== 'certificate' || standing !== 'revoked' || key === undefined) continue;
    const isRevoked = (ledger: Ledger): boolean => isRevokedKey(ledger, artifact.request.commonName, key, now);
    if (!(await withDirLedgers({ dir }, (ledgers) => ledgers.some(isRevoked)))) continue;
    throw new WizardError(
      'key-elsewhere',
      `all certificates for the key of ${name} are revoked, and only ${name} can create a new key`,
      {
        elsewhere: [name],
        hint: `ask ${name} to run quorate user request ${name}, and approve that request with ${command('user approve FILE --role ROLE')}`,
      },
    );
  }
}

/** Names all keys that the CA would refuse, before any certificate is renewed. */
function refuseCompromised(held: readonly ManagedCertificate[], ids: ReadonlySet<string>): void {
  const affected = held.filter(({ certificate, revocation }) => {
    const key = certificate && publicKeyOf(certificate);
    // A ledger may have a revocation without its certificate.
    return revocation?.reason === 'key-compromise' || (key !== undefined && ids.has(keyIdOf(key)));
  });
  if (affected.length === 0) return;
  const compromised = affected.map(({ name }) => name);
  const what = `the key of ${compromised.join(', ')} is compromised: it gets no new certificate`;
  const hint = affected.every(({ artifact }) => artifact.kind === 'key-pair')
    ? command('cert renew', ...compromised, '--new-key')
    : `${command('cert renew NAME --new-key')}; users who keep their own key run quorate user request NAME`;
  throw new WizardError('key-compromised', what, { compromised, hint });
}

async function withoutFolder(dir: string, held: readonly ManagedCertificate[]): Promise<ManagedCertificate[]> {
  const hasFolder = await mapConcurrent(held, ({ artifact }) => pathExists(dirname(join(dir, artifact.path))));
  return held.filter((_, at) => !hasFolder[at]);
}

/** Refuses missing certificates and keys that don't match, which are for apply to fix. */
function refuseMissing(held: readonly ManagedCertificate[]): void {
  const missing = held
    .filter(({ standing, key }) => standing === 'missing' || key !== 'matches')
    .map(({ name }) => name);
  if (missing.length === 0) return;
  const what = `can't renew ${missing.join(', ')}: certificate or key is missing, or they don't match`;
  throw new WizardError('plan-differs', what, { missing, hint: `${command('apply')} fixes that` });
}

function cancelled(done: number, all: number): WizardError {
  const hint = 'run the same command again to renew the rest';
  return new WizardError('cancelled', `stopped after ${done} of ${all} certificates`, { done, all, hint });
}
