import { type KeyObject, X509Certificate } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  assertCsrAllowed,
  authorityState,
  type CertificateRequest,
  csrNotes,
  ensureFolder,
  keyFingerprint,
  keyIdOf,
  maxCsrBytes,
  PkiError,
  parseCertificateRequest,
  profiles,
  publicMode,
  readBytes,
  readText,
  readTextIfPresent,
  refuseCompromisedKey,
  replaceFile,
  shortFingerprint,
  subjectValues,
} from '#pki';
import { readStoredCsr } from '../../artifacts/kinds/certificate.ts';
import { requireRevocationRecords } from '../../dir/compromised-keys.ts';
import { kitFiles, kitFolder, pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { PlanPermission } from '../../plan/permissions.ts';
import { findUser, type Plan } from '../../plan/plan.ts';
import { userNameRule } from '../../plan/rules.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { quoteIfNeeded, quoteValue } from '../../util/format.ts';
import { hasRevokedKit } from '../credentials/certificates.ts';
import { type AddedUsers, addUsers } from './add.ts';
import type { UserRequest } from './new-user.ts';
import { invalidAnswerError } from './refusals.ts';

interface Approval {
  /** The parsed request. It is not read again, so exactly what was shown is approved. */
  readonly csr: CertificateRequest;
  readonly roles: readonly string[];
  readonly permissions: readonly PlanPermission[];
  readonly grants?: UserRequest['grants'];
  /** When the roles end, in the plan's format. */
  readonly until?: string | undefined;
  readonly isPermanent?: boolean;
  readonly beforeAuth?: boolean | undefined;
}

interface Approved extends AddedUsers {
  readonly name: string;
  readonly fingerprint: string;
  readonly spoken: string;
}

/** Reads and parses a certificate signing request. */
export const readCsrFile = async (file: string): Promise<CertificateRequest> =>
  parseCertificateRequest(await readBytes(file, maxCsrBytes), file);

/**
 * Issues a certificate for the request, and adds the user to the plan and the store. All checks run before anything is
 * written. Safe to repeat. It throws `answer-refused` if the request's user name can't be used. It also throws
 * `request-refused` if the request breaks the CA's policy, `key-compromised` if its key is compromised, or
 * `file-exists` if another request of this user was approved before.
 */
export async function approveCsr(workspace: Workspace, { csr, ...access }: Approval): Promise<Approved> {
  const { plan, dir, now } = workspace;
  const name = nameOf(csr, plan);
  await check(csr, plan, name, dir, now());
  const compromised = await requireRevocationRecords(dir);
  refuseCompromisedKey(compromised, csr.publicKey, name);
  await checkEarlierRequest(dir, name, csr, compromised);
  // A new key for a kit that exists is like its renewal, which does not wait for auth.
  const beforeAuth = access.beforeAuth === true || (await hasRevokedKit(dir, name));
  const added = await addUsers(
    workspace,
    { name, ...access, beforeAuth },
    { placeCsr: () => placeRequest(dir, name, csr), needsKit: 'add --before-auth' },
  );
  return { ...added, name, ...fingerprintsOf({ publicKey: await requireCertifiedKey(dir, name, csr) }) };
}

const fingerprintsOf = ({ publicKey }: Pick<CertificateRequest, 'publicKey'>) => ({
  fingerprint: keyFingerprint(publicKey),
  spoken: shortFingerprint(publicKey),
});

const normalized = (fingerprint: string): string => fingerprint.replace(/\s/g, '').toLowerCase();

/**
 * Checks that the request's key has the fingerprint that the user reported.
 * @param told - The short fingerprint, or the full fingerprint in the form `SHA256:…`.
 */
export function checkFingerprint(csr: Pick<CertificateRequest, 'publicKey' | 'where'>, told: string): void {
  const { fingerprint, spoken } = fingerprintsOf(csr);
  if (told.trim() === fingerprint || normalized(told) === normalized(spoken)) return;
  throw invalidAnswerError(
    `${csr.where} has a key with the fingerprint ${spoken}, not ${quoteValue(told)}`,
    'the request may come from an impostor: ask the user by phone',
  );
}

/** Describes a request before it is approved. */
export const describeCsr = (csr: CertificateRequest): readonly string[] => [
  `user:        ${subjectValues(csr, 'CN').map(quoteIfNeeded).join(', ') || 'missing'}`,
  `fingerprint: ${fingerprintsOf(csr).spoken} (ask the user by phone whether it is the same)`,
  ...csrNotes(csr, profiles.client, undefined),
];

/**
 * Returns the user name in the request. It throws `answer-refused` if the name is missing or invalid, or its user can't
 * submit a request.
 */
function nameOf(csr: CertificateRequest, plan: Plan): string {
  const [name, ...more] = subjectValues(csr, 'CN');
  const again = 'ask the user to create a new request: quorate user request NAME';
  if (name === undefined)
    throw invalidAnswerError(`${csr.where} has no common name, which has to be the user name`, again);
  if (more.length > 0)
    throw invalidAnswerError(`${csr.where} has ${more.length + 1} common names instead of one`, again);
  const finding = userNameRule(name);
  if (finding !== undefined) throw invalidAnswerError(`${csr.where}: ${finding.what}`, finding.hint ?? again);
  const known = findUser(plan, name);
  if (known === undefined || known.key === 'elsewhere' || known.key === 'existing') return name;
  const hint = `if ${name} will keep the key from now on, add "key: elsewhere" to the plan, move ${kitFolder(name)} away, and run ${command('apply')}`;
  throw invalidAnswerError(
    `${csr.where} is for ${name}, who already has a key and a certificate in ${kitFolder(name)}`,
    hint,
  );
}

/**
 * Checks the request against the CA's policy before anything is written. Needs only the CA certificate, not the key.
 */
async function check(csr: CertificateRequest, plan: Plan, name: string, dir: string, now: Date): Promise<void> {
  const authority = await authorityState(join(dir, pkiFolder));
  if (authority.state === 'broken' || authority.state === 'waiting') throw authority.error;
  if (authority.state === 'absent') {
    const hint = `${command('apply')} creates one`;
    throw new PkiError('authority-absent', `there is no CA in ${join(dir, pkiFolder)}`, { dir, hint });
  }
  const request = { profile: 'client', commonName: name, names: [], days: plan.pki.certDays, csr, now } as const;
  assertCsrAllowed(request, authority.certificate);
}

const readCertifiedKey = async (dir: string, name: string): Promise<KeyObject> =>
  new X509Certificate(await readText(join(dir, kitFiles(name).certificate))).publicKey;

/**
 * Refuses to replace an approved request until its certificate is revoked, because the new request may come from an
 * impostor.
 */
async function checkEarlierRequest(
  dir: string,
  name: string,
  csr: CertificateRequest,
  compromised: ReadonlySet<string>,
): Promise<void> {
  if (await hasRevokedKit(dir, name)) {
    if (keyIdOf(await readCertifiedKey(dir, name)) !== keyIdOf(csr.publicKey)) return;
    throw invalidAnswerError(
      `${csr.where} has the key for which ${name}'s certificate is revoked`,
      `ask the user for a request with a new key: quorate user request ${name}`,
    );
  }
  const path = join(dir, kitFiles(name).csr);
  const earlier = await readStoredCsr(path);
  if (earlier === undefined || earlier.pem === csr.pem || compromised.has(keyIdOf(earlier.publicKey))) return;
  const hint = `if ${name} has a new key, run ${command('cert revoke', name)} and approve again; to keep the old certificate valid, move ${path} away instead`;
  throw new PkiError('file-exists', `another request of ${name} was approved before: ${path}`, { path, hint });
}

async function placeRequest(dir: string, name: string, csr: CertificateRequest): Promise<void> {
  beginWork();
  const path = join(dir, kitFiles(name).csr);
  await ensureFolder(join(dir, kitFolder(name)));
  if ((await readTextIfPresent(path)) !== csr.pem) await replaceFile(path, csr.pem, publicMode);
  // Delete a revoked certificate, because an apply would keep it. The ledger has a copy.
  if (await hasRevokedKit(dir, name)) await rm(join(dir, kitFiles(name).certificate));
}

/**
 * Returns the public key in the user's new certificate. It throws `unverified` if it differs from the key in the
 * request.
 */
async function requireCertifiedKey(dir: string, name: string, csr: CertificateRequest): Promise<KeyObject> {
  const key = await readCertifiedKey(dir, name);
  if (keyIdOf(key) === keyIdOf(csr.publicKey)) return key;
  const path = join(dir, kitFiles(name).certificate);
  throw new WizardError('unverified', `no certificate was issued: ${path} has another key than ${csr.where}`, {
    hint: 'move that certificate away, and approve again',
  });
}

/** Says whose request it is, if it is not that of `name`. */
export function describeOtherRequester(csr: CertificateRequest, name: string): string {
  const found = subjectValues(csr, 'CN')
    .map((each) => quoteValue(each))
    .join(' and ');
  return `${csr.where} is not a request of ${name}: ${found === '' ? 'it has no common name' : `it is for ${found}`}`;
}

/** Checks that a request was signed with the key of the user's certificate. */
export async function verifyKeyPossession(dir: string, name: string, requestFile: string): Promise<void> {
  const csr = await readCsrFile(requestFile);
  const names = subjectValues(csr, 'CN');
  if (names.length !== 1 || names[0] !== name)
    throw invalidAnswerError(
      describeOtherRequester(csr, name),
      `ask the user to run quorate user request ${name} --key ${name}.key`,
    );
  const publicKey = await readCertifiedKey(dir, name);
  if (keyFingerprint(csr.publicKey) === keyFingerprint(publicKey)) return;
  throw invalidAnswerError(
    `${csr.where} has the key ${shortFingerprint(csr.publicKey)}, but the certificate of ${name} has the key ${shortFingerprint(publicKey)}`,
    `to accept a new key, move ${join(dir, kitFiles(name).csr)} away, run ${command('user approve')}, and revoke the old certificate`,
  );
}
