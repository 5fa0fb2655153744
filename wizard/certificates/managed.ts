import { basename, join } from 'node:path';
import {
  type AuthorityState,
  authorityState,
  type Certificate,
  dayMs,
  type ExistingKeyPair,
  isFolder,
  isSignedBy,
  listFolder,
  listSubfolders,
  PkiError,
  type RevocationEntry,
  readExistingCertificateAndCsr,
  readExistingKeyPair,
  readCertificates as readPemCertificates,
  resolveProfile,
} from '#pki';
import { desiredArtifacts } from '../artifacts/desired.ts';
import type { CertificateArtifact, KeyPairArtifact } from '../artifacts/kinds/certificate.ts';
import { kitCredentials } from '../artifacts/kit.ts';
import { withoutWithheldKits } from '../artifacts/withheld-kits.ts';
import { withDirLedgers } from '../dir/authority.ts';
import type { DirState } from '../dir/dir-state.ts';
import { issuedFolder, pkiFolder } from '../dir/layout.ts';
import { kitUsersOf, type Plan } from '../plan/plan.ts';
import { findProfile } from '../plan/profiles.ts';
import { isLongLivedProfile, lastsUntilEndDate, untilCaExpires } from '../plan/validity.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import { didYouMean } from '../util/nearest.ts';
import { needsRenewal, type RenewalState, standingOf } from './due.ts';
import { plannedCertificates } from './planned.ts';
import { toSafeFileName } from './typed-names.ts';

/** A certificate of the plan, which may be missing in DIR, or one that `cert issue` created there. */
export interface CertificateRef {
  /** A user, `MEMBER/server`, `MEMBER/peer` or `issued/PROFILE/NAME`. */
  readonly name: string;
  readonly artifact: KeyPairArtifact | CertificateArtifact;
}

/** A certificate reference with the state of its files. */
export interface ManagedCertificate extends CertificateRef {
  readonly certificate: Certificate | undefined;
  readonly key: ExistingKeyPair['key'];
  readonly standing: RenewalState;
  readonly revocation: RevocationEntry | undefined;
}

/** Lists the certificates of the plan, users first, then those created by `cert issue`. Reads none of them. */
export async function listCertificates(plan: Plan, dirState: DirState): Promise<readonly CertificateRef[]> {
  const { dir } = dirState;
  const names = new Map(plannedCertificates(plan, '').map(({ certificate, name }) => [certificate, name]));
  const ofKits = kitUsersOf(await withoutWithheldKits(plan, dirState)).flatMap((user) => kitCredentials(plan, user));
  const planned = [...ofKits, ...desiredArtifacts(plan, dir, new Set())].filter(
    (artifact) => artifact.kind === 'key-pair' || artifact.kind === 'certificate',
  );
  return [...planned, ...(await issuedArtifacts(plan, dir))].map((artifact) => ({
    name: names.get(artifact.path) ?? artifact.path.replace(/\.crt$/, ''),
    artifact,
  }));
}

/**
 * Reads all certificates.
 * @throws {@link PkiError} for file system errors
 */
export const readManagedCertificates = async (
  plan: Plan,
  dirState: DirState,
  now: Date,
): Promise<readonly ManagedCertificate[]> =>
  readCertificates(await listCertificates(plan, dirState), dirState.dir, now);

/**
 * Reads the listed certificates.
 * @param replacesKeys - Accepts a damaged key or certificate, since both are about to be replaced.
 * @throws {@link PkiError} for file system errors
 */
export async function readCertificates(
  listed: readonly CertificateRef[],
  dir: string,
  now: Date,
  { replacesKeys = false } = {},
): Promise<readonly ManagedCertificate[]> {
  const observe = replacesKeys ? observedDespiteDamage : observed;
  const found = await mapConcurrent(listed, async (each) => ({ ...each, ...(await observe(each.artifact, dir)) }));
  const revocations = await revocationsOf(
    found.map(({ certificate }) => certificate),
    dir,
  );
  const authority = await authorityState(join(dir, pkiFolder));
  return found.map(({ name, artifact, certificate, key }, position) => {
    const revocation = revocations[position];
    const standing =
      revocation === undefined ? renewalStateWith({ artifact, certificate, key }, authority, now) : 'revoked';
    return { name, artifact, certificate, key, standing, revocation };
  });
}

function renewalStateWith(
  { artifact, certificate, key }: Pick<ManagedCertificate, 'artifact' | 'certificate' | 'key'>,
  authority: AuthorityState,
  now: Date,
): RenewalState {
  if (key === 'differs') return 'key-differs';
  if (key === 'absent' && artifact.kind === 'key-pair') return 'missing';
  if (certificate === undefined) return 'missing';
  if (lastsUntilEndDate(artifact.request, certificate)) return 'current';
  const standing = standingOf('file', certificate, now);
  const hasOldCa = authority.state === 'whole' && isLeftBehind(artifact.path, certificate, authority.certificate);
  return standing === 'current' && hasOldCa ? 'due' : standing;
}

/** When the CA is replaced, only certificates of the plan are replaced with it. */
export const isLeftBehind = (path: string, certificate: Certificate, ca: Certificate): boolean =>
  path.startsWith(issuedFolder('')) && !isSignedBy(certificate, ca);

/** Looks up revocations in the ledger; none are known if DIR has no CA. */
async function revocationsOf(
  certificates: readonly (Certificate | undefined)[],
  dir: string,
): Promise<readonly (RevocationEntry | undefined)[]> {
  try {
    return await withDirLedgers({ dir }, (ledgers) =>
      certificates.map((each) => each && ledgers.map((ledger) => ledger.revocationOf(each.serial)).find(Boolean)),
    );
  } catch (error) {
    if (error instanceof PkiError && error.code === 'authority-absent') return [];
    throw error;
  }
}

function observed(artifact: KeyPairArtifact | CertificateArtifact, dir: string): Promise<ExistingKeyPair> {
  const certificate = join(dir, artifact.path);
  return artifact.kind === 'key-pair'
    ? readExistingKeyPair({ certificate, key: join(dir, artifact.keyPath) })
    : readExistingCertificateAndCsr({ certificate, csr: join(dir, artifact.csrPath) });
}

function observedDespiteDamage(artifact: CertificateRef['artifact'], dir: string): Promise<ExistingKeyPair> {
  return observed(artifact, dir).catch(async (error: unknown) => {
    if (!(error instanceof PkiError) || artifact.kind !== 'key-pair') throw error;
    const [certificate] = await readPemCertificates(join(dir, artifact.path)).catch(() => []);
    return { certificate, key: 'differs' };
  });
}

/**
 * The certificates that `cert issue` made and whose keys are beside them, as requests for the same certificates again.
 */
async function issuedArtifacts(plan: Plan, dir: string): Promise<readonly KeyPairArtifact[]> {
  const profiles = await listSubfolders(join(dir, issuedFolder('')));
  return (await Promise.all(profiles.map((profile) => ofProfile(plan, dir, profile)))).flat();
}

async function ofProfile(plan: Plan, dir: string, profile: string): Promise<readonly KeyPairArtifact[]> {
  const folder = issuedFolder(profile);
  const found = findProfile(plan, profile);
  // Skip profiles that were removed from the plan.
  if (found === undefined || !(await isFolder(join(dir, folder)))) return [];
  const { choice, keyType = plan.pki.keyType } = found;
  const files = await listFolder(join(dir, folder));
  const artifacts = files.map(async (file): Promise<KeyPairArtifact[]> => {
    const name = file.replace(/\.crt$/, '');
    if (name === file || !files.includes(`${name}.key`)) return [];
    const path = join(folder, file);
    const keyPath = join(folder, `${name}.key`);
    const certificate = await certificateOf(join(dir, path), join(dir, keyPath));
    if (certificate === undefined) return [];
    const { commonName, organization, names, notBefore, notAfter } = certificate;
    const request = {
      profile: choice,
      commonName,
      names: names.map(({ value }) => value),
      ...(organization === undefined ? {} : { organization }),
      days: Math.min(resolveProfile(choice).daysMax, Math.max(1, Math.round((+notAfter - +notBefore) / dayMs))),
      ...(isLongLivedProfile(plan, choice) && untilCaExpires),
    };
    return [{ kind: 'key-pair', path, keyPath, title: `${profile} certificate of ${name}`, keyType, request }];
  });
  return (await Promise.all(artifacts)).flat();
}

/**
 * Undefined if the files are not a certificate and a key. `cert verify` reports those; they do not block other
 * renewals.
 */
async function certificateOf(certificate: string, key: string) {
  try {
    return (await readExistingKeyPair({ certificate, key })).certificate;
  } catch (error) {
    if (error instanceof PkiError) return undefined;
    throw error;
  }
}

/** The certificates that are renewed when no names are given. */
export const filterDueForRenewal = (held: readonly ManagedCertificate[]): readonly ManagedCertificate[] =>
  held.filter(needsRenewal);

export function findByName<Named extends { readonly name: string }>(
  all: readonly Named[],
  wanted: string,
): readonly Named[] {
  const planned = all.filter(
    ({ name }) => name === wanted || name.startsWith(`${wanted}/`) || name.startsWith(`${wanted} (`),
  );
  if (planned.length > 0) return planned;
  return all.filter(
    ({ name }) => /^(issued|ledger)\//.test(name) && [wanted, toSafeFileName(wanted)].includes(basename(name)),
  );
}

/**
 * Selects the named certificates.
 * @param names - users, members (both certificates), `MEMBER/server`, `MEMBER/peer`, names that were given to
 * `cert issue`
 * @throws {@link WizardError} `usage` with all unknown names
 */
export function selectCertificatesByName<Named extends { readonly name: string }>(
  held: readonly Named[],
  names: readonly string[],
): readonly Named[] {
  const matching = (wanted: string) => findByName(held, wanted);
  const unknown = names.filter((wanted) => matching(wanted).length === 0);
  if (unknown.length > 0) {
    const known = held.map(({ name }) => name);
    const hint = didYouMean(unknown[0] ?? '', known) ?? `certificates: ${known.slice(0, 20).join(', ')}`;
    throw new WizardError('usage', `the plan has no certificate ${unknown.join(', ')}`, { unknown, hint });
  }
  const chosen = new Set(names.flatMap(matching));
  return held.filter((each) => chosen.has(each));
}
