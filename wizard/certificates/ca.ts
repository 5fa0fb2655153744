// Changes to the CA of DIR that apply does not make. Replacing it is in rotation/.

import { createPublicKey, type KeyObject } from 'node:crypto';
import { join } from 'node:path';
import {
  type AuthorityChain,
  authorityFiles,
  authorityPublicKey,
  authorityState,
  type Certificate,
  changePassphrase,
  createAuthority,
  createAuthorityCsr,
  haveSameKey,
  type ImportOptions,
  importAuthority,
  installAuthority,
  isTokenUri,
  openAuthority,
  PkiError,
  parseCertificateRequest,
  pathExists,
  readText,
  validateAuthorityChain,
  withOwnCertificateFirst,
} from '#pki';
import { authorityArtifact } from '../artifacts/desired.ts';
import { isAdopted, recordIfNotAdopted } from '../dir/adoption.ts';
import type { DirState } from '../dir/dir-state.ts';
import { protectFromGit } from '../dir/gitignore.ts';
import { issuedFolder, membersFolder, pkiFolder, requestedPkiFolder } from '../dir/layout.ts';
import { withLock } from '../dir/lock.ts';
import { editPlan } from '../dir/plan-write.ts';
import { listCaFolders } from '../dir/rotation-stage.ts';
import type { Session } from '../dir/session.ts';
import { withPeerDomain } from '../plan/edit-text.ts';
import type { Plan } from '../plan/plan.ts';
import { maxCommonNameLength } from '../plan/rules.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import {
  findLiveConflicts,
  findPlanConflicts,
  omittedNameNotes,
  requireSuccessor,
  withNeededPeerDomain,
} from './ca-checks.ts';

type CaSession = Pick<Session, 'dir' | 'dirState' | 'signal' | 'now' | 'passphrases'>;

/** A CA that was created elsewhere. */
export type SuppliedCa = Pick<ImportOptions, 'certificates' | 'key'>;

/** Shows warnings, if there are any, and rejects if the user does not want to continue. */
export type ConfirmWarnings = (warnings: readonly string[]) => Promise<void>;

const changeCa = <Result>(
  { dir, dirState, signal }: CaSession,
  change: (folder: string) => Promise<Result>,
): Promise<Result> =>
  withLock(dir, { signal }, async () => {
    await protectFromGit(dir);
    await recordIfNotAdopted(dirState);
    return change(join(dir, pkiFolder));
  });

/**
 * @throws {@link WizardError} `rotation` if DIR has none
 * @throws {@link PkiError}
 */
export async function readSigningCa(dir: string) {
  const existing = await authorityState(join(dir, pkiFolder));
  if (existing.state === 'absent')
    throw new WizardError('rotation', `${dir} has no CA`, { dir, hint: `${command('apply')} creates one` });
  if (existing.state !== 'whole') throw existing.error;
  return existing;
}

/** The passphrase for the key of the next CA: during a rotation, commands open both keys with one. */
export async function inheritedPassphrase({
  dir,
  passphrases,
}: Pick<CaSession, 'dir' | 'passphrases'>): Promise<string | undefined> {
  const { keyUri, keyIsEncrypted } = await readSigningCa(dir);
  // The PIN of a token can't be reused as the passphrase of a file.
  if (keyUri !== undefined) return passphrases.forNew();
  if (!keyIsEncrypted) return undefined;
  return passphrases.open(async (passphrase) => {
    await (await openAuthority(join(dir, pkiFolder), passphrase)).close();
    return passphrase;
  });
}

/** `demo CA` -> `demo CA 2` -> `demo CA 3` */
export function nextCaName(name: string): string {
  const [, stem = name, number = '1'] = /^(.*) (\d{1,6})$/.exec(name) ?? [];
  const end = ` ${Number(number) + 1}`;
  return (
    [...stem]
      .slice(0, maxCommonNameLength - end.length)
      .join('')
      .trimEnd() + end
  );
}

/** Sets `pki.peerDomain` if the CA needs it, unless members exist, which would have to be restarted for it. */
async function fitNewPlan(dir: string, plan: Plan, chain: AuthorityChain): Promise<Plan> {
  return (await pathExists(join(dir, membersFolder))) ? plan : withNeededPeerDomain(plan, chain);
}

/** Adapts a plan that is not written yet to a CA that was imported before. */
export async function fitPlanToCa(dir: string, plan: Plan): Promise<Plan> {
  const ca = await authorityState(join(dir, pkiFolder));
  return ca.state === 'whole' ? withNeededPeerDomain(plan, ca) : plan;
}

/**
 * Adapts the plan file to the CA of DIR.
 * @returns notes
 */
async function adaptPlanFile(dirState: DirState, plan: Plan | undefined): Promise<readonly string[]> {
  const { dir } = dirState;
  if (plan === undefined) return [];
  const ca = await readSigningCa(dir);
  const fitted = await fitNewPlan(dir, plan, ca);
  const notes = omittedNameNotes(fitted, ca);
  const { peerDomain } = fitted.pki;
  if (fitted === plan || peerDomain === undefined) return notes;
  await editPlan({ dir, dirState }, (text) => withPeerDomain(text, peerDomain));
  return [...notes, `the plan now has pki.peerDomain: ${peerDomain}, so that etcd members recognize each other`];
}

interface CaChecks {
  /** Undefined if DIR has none. */
  readonly plan: Plan | undefined;
  readonly confirmWarnings: ConfirmWarnings;
}

/**
 * Imports a CA that was created elsewhere.
 * @returns notes about its limits
 */
export const importCa = (
  session: CaSession,
  ca: SuppliedCa & Pick<ImportOptions, 'passphrase'>,
  { plan, confirmWarnings }: CaChecks,
): Promise<readonly string[]> =>
  changeCa(session, async (folder) => {
    const { dir, dirState, signal } = session;
    const now = session.now();
    if (plan !== undefined && (await authorityState(folder)).state === 'absent') {
      const chain = validateAuthorityChain({ ...ca, key: authorityPublicKey(ca.key), now });
      await confirmWarnings([
        ...findPlanConflicts(await fitNewPlan(dir, plan, chain), dir, chain),
        // The members of an adopted cluster may have a CA of their own.
        ...((await isAdopted(dirState)) ? [] : await findLiveConflicts(plan, chain, signal)),
      ]);
    }
    return [...(await importAuthority({ ...ca, folder, now })), ...(await adaptPlanFile(dirState, plan))];
  });

/**
 * Creates a root CA for certificates that belong to no cluster, unless DIR has one.
 * @returns whether it did
 */
export const ensureCa = (session: CaSession, plan: Plan): Promise<boolean> =>
  changeCa(session, async (folder) => {
    // Certificates without a CA mean that the CA was lost. Opening it reports that.
    if ((await authorityState(folder)).state !== 'absent' || (await pathExists(join(session.dir, issuedFolder('')))))
      return false;
    const { commonName, keyType, days } = authorityArtifact(plan);
    const passphrase = await session.passphrases.forNew();
    await (await createAuthority({ folder, commonName, keyType, days, passphrase, now: session.now() })).close();
    return true;
  });

/**
 * Creates a key and a CSR for an offline root to sign, unless they exist. If DIR has a CA, they are for its successor.
 * @returns the path of the CSR
 */
export const createCaCsr = (session: CaSession, plan: Plan): Promise<string> =>
  changeCa(session, async (signingFolder) => {
    const { dir, passphrases } = session;
    const signing = await authorityState(signingFolder);
    const present = signing.state === 'whole' ? signing : undefined;
    const folder = present === undefined ? signingFolder : join(dir, requestedPkiFolder);
    const { state } = await authorityState(folder);
    if (state === 'waiting' || state === 'whole') return join(folder, authorityFiles.request);
    const { key, commonName, organization, keyType, permitted } = authorityArtifact(plan);
    const name = present === undefined ? commonName : nextCaName(present.certificate.commonName || commonName);
    const order = { folder, commonName: name, organization, keyType, permitted };
    requireOtherTokenKey(key, present?.keyUri);
    if (key !== undefined) return passphrases.open((pin) => createAuthorityCsr({ ...order, token: { uri: key, pin } }));
    const passphrase = await (present === undefined ? passphrases.forNew() : inheritedPassphrase(session));
    return createAuthorityCsr({ ...order, passphrase });
  });

/** @throws {@link WizardError} `rotation` if the plan names the token key of the present CA */
export function requireOtherTokenKey(uri: string | undefined, present: string | undefined): void {
  if (uri === undefined || uri !== present) return;
  const hint = 'set pki.key in the plan to another object on the token, for the new key';
  throw new WizardError('rotation', `the new CA needs another key than the present one, ${uri}`, { uri, hint });
}

interface InstalledCa {
  readonly certificate: Certificate;
  readonly folder: string;
  /** Whether it waits for a rotation. */
  readonly isSuccessor: boolean;
  readonly notes: readonly string[];
}

/**
 * Installs a certificate that the offline root signed: the first one, a renewed one, or that of a requested successor.
 */
export const installCa = (
  session: CaSession,
  given: SuppliedCa['certificates'],
  { plan, confirmWarnings }: CaChecks,
): Promise<InstalledCa> =>
  changeCa(session, async (signingFolder) => {
    const { dir, dirState, passphrases } = session;
    const now = session.now();
    const signing = await authorityState(signingFolder);
    const certificates = await withAwaitedCertificateFirst(dir, given, now);
    const isRenewal = signing.state === 'whole' && haveSameKey(signing.certificate, certificates[0]);
    const isSuccessor = !isRenewal && (await pathExists(join(dir, requestedPkiFolder)));
    const folder = isSuccessor ? join(dir, requestedPkiFolder) : signingFolder;
    if (plan !== undefined && (isRenewal || isSuccessor || signing.state === 'waiting')) {
      const key = isRenewal ? createPublicKey(certificates[0].pem) : await readRequestedKey(folder);
      const chain = validateAuthorityChain({ certificates, key, now });
      if (isSuccessor) await requireSuccessor(plan, dir, chain);
      else await confirmWarnings(findPlanConflicts(await fitNewPlan(dir, plan, chain), dir, chain));
    }
    const notes = await passphrases.open((passphrase) => installAuthority({ folder, certificates, passphrase, now }));
    return {
      certificate: certificates[0],
      folder,
      isSuccessor,
      notes: isSuccessor ? notes : [...notes, ...(await adaptPlanFile(dirState, plan))],
    };
  });

/** Moves the certificate for a requested key to the front, or else the one for the key of the present CA. */
async function withAwaitedCertificateFirst(dir: string, given: SuppliedCa['certificates'], now: Date) {
  let certificates = given;
  for (const folder of [join(dir, pkiFolder), join(dir, requestedPkiFolder)]) {
    const found = await authorityState(folder);
    if (found.state !== 'whole' && found.state !== 'waiting') continue;
    const key = found.state === 'whole' ? createPublicKey(found.certificate.pem) : await readRequestedKey(folder);
    certificates = withOwnCertificateFirst({ certificates, key, now });
  }
  return certificates;
}

async function readRequestedKey(folder: string): Promise<KeyObject> {
  const path = join(folder, authorityFiles.request);
  return parseCertificateRequest(Buffer.from(await readText(path)), path).publicKey;
}

/**
 * Changes the passphrase of every CA key in use: during a rotation, commands open all of them with one passphrase.
 * @param next - undefined stores the keys unencrypted
 */
export const changeCaPassphrase = (session: CaSession, next: string | undefined): Promise<void> =>
  changeCa(session, async (folder) => {
    const [, ...others] = await listCaFolders(session.dir);
    if (await pathExists(join(session.dir, requestedPkiFolder))) others.push(requestedPkiFolder);
    await session.passphrases.open(async (current) => {
      await (await openAuthority(folder, current)).close();
      // Change the signing CA last, so that an interrupted command can be repeated with the same passphrases.
      for (const other of others) await changeOther(join(session.dir, other), current, next);
      await changePassphrase({ folder, current, next });
    });
  });

async function changeOther(folder: string, current: string | undefined, next: string | undefined): Promise<void> {
  if (isTokenUri(await readText(join(folder, authorityFiles.key)))) return;
  await changePassphrase({ folder, current, next }).catch((error: unknown) => {
    if (!(error instanceof PkiError) || !error.code.startsWith('passphrase-')) throw error;
    return changePassphrase({ folder, current: next, next });
  });
}
