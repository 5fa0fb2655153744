// Adds to the ledger what an imported CA has issued and revoked without Quorate.

import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import type { Certificate, FoundCertificate, RevocationEntry } from '#pki';
import { isSignedBy, parseRevocations, readBytes, readCertificates, recordFound, renewRevocationList } from '#pki';
import { isAdopted, recordedClients } from '../dir/adoption.ts';
import { withDirAuthority, withDirLedger, withDirLedgers } from '../dir/authority.ts';
import { readKnownChains } from '../dir/authority-history.ts';
import type { DirState } from '../dir/dir-state.ts';
import { maxCrlBytes, pkiFolder } from '../dir/layout.ts';
import { listCaFolders } from '../dir/rotation-stage.ts';
import type { Session } from '../dir/session.ts';
import type { Plan } from '../plan/plan.ts';
import { findUser } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { pluralize, quoteIfNeeded } from '../util/format.ts';
import { selectFromLedgers } from './find.ts';
import { kubeadmProfiles } from './kubeadm-profiles.ts';

const maxFilesPerFolder = 10_000;
const maxNames = 10;

const isFile = async (path: string): Promise<boolean> => (await stat(path).catch(() => undefined))?.isFile() === true;

/** The files beside the known clients' certificates, and in `folders`, that may be certificates or revocation lists. */
async function listCandidates(dirState: DirState, folders: readonly string[]): Promise<readonly string[]> {
  const known = (await recordedClients(dirState)).map(({ file }) => file);
  const paths = new Set(known);
  for (const folder of new Set([...known.map((file) => dirname(file)), ...folders])) {
    const names = (await readdir(folder).catch(() => [])).filter((name) =>
      /(?<![-.]key)\.(crt|cer|cert|pem|crl|der)$/.test(name),
    );
    for (const name of names.slice(0, maxFilesPerFolder)) paths.add(join(folder, name));
  }
  const files: string[] = [];
  for (const path of paths) if (await isFile(path)) files.push(path);
  return files;
}

/** Whether `ca` has signed the first certificate, directly or through the others. */
function descendsFrom([first, ...rest]: readonly Certificate[], ca: Certificate): boolean {
  if (first === undefined) return false;
  const [next] = rest;
  return isSignedBy(first, ca) || (next?.isAuthority === true && isSignedBy(first, next) && descendsFrom(rest, ca));
}

/** Tutorials give every certificate both usages, so a member's is recognised by its names. */
function profileOf(plan: Plan | undefined, { commonName, extendedUsages, names }: Certificate): string {
  const allows = (usage: 'serverAuth' | 'clientAuth'): boolean =>
    extendedUsages.length === 0 || extendedUsages.includes(usage);
  if (!allows('clientAuth')) return 'server';
  if (plan === undefined || findUser(plan, commonName) !== undefined) return 'client';
  const namesMember = plan.members.some(({ host }) => names.some(({ value }) => value === host));
  return allows('serverAuth') && namesMember ? 'server' : 'client';
}

/** These are observed and renewed on kubeadm's hosts. */
const isOfKubeadm = ({ cluster }: Plan, path: string): boolean =>
  cluster.kubeadm !== undefined && Object.keys(kubeadmProfiles).some((own) => basename(own) === basename(path));

const readSigningCertificate = async (dir: string): Promise<Certificate | undefined> =>
  (await readKnownChains(dir)).find(({ folder }) => folder === pkiFolder)?.certificate;

/** The certificates of these CAs that are beside those of an adopted cluster's known clients, or in `folders`. */
export async function findExistingCertificates(
  plan: Plan,
  dirState: DirState,
  cas: readonly Certificate[],
  folders: readonly string[] = [],
): Promise<readonly FoundCertificate[]> {
  const found: FoundCertificate[] = [];
  for (const path of await listCandidates(dirState, folders)) {
    const chain = await readCertificates(path).catch(() => undefined);
    if (chain === undefined || chain[0].isAuthority || isOfKubeadm(plan, path)) continue;
    if (cas.some((ca) => descendsFrom(chain, ca)))
      found.push({ certificate: chain[0], profile: profileOf(plan, chain[0]), path });
  }
  return found;
}

/**
 * Records the certificates that are beside those of an adopted cluster's known clients. Safe to repeat.
 * @returns those that the ledger lacked
 */
export async function recordFoundCertificates(
  plan: Plan,
  dirState: DirState,
  now: Date,
  folders: readonly string[] = [],
): Promise<readonly FoundCertificate[]> {
  const { dir } = dirState;
  const ca = (await isAdopted(dirState)) ? await readSigningCertificate(dir) : undefined;
  if (ca === undefined) return [];
  const found = await findExistingCertificates(plan, dirState, [ca], folders);
  return withDirLedger({ dir }, (ledger) => recordFound(ledger, found, now));
}

type CaSession = Pick<Session, 'dir' | 'dirState' | 'now' | 'passphrases'>;

/** Adds entries to the CA's revocation list. The next apply copies it to the members' folders. Needs DIR's lock. */
export async function importRevocations(
  session: CaSession,
  revocations: ReadonlyMap<string, RevocationEntry>,
): Promise<void> {
  if (revocations.size === 0) return;
  await withDirAuthority(session, pkiFolder, async (authority) => {
    await authority.ledger.adoptRevocations(revocations);
    if (authority.ledger.listState().pending)
      await renewRevocationList({ authority, folder: join(session.dir, pkiFolder), now: session.now() });
  });
}

/**
 * Call once DIR has both an adopted cluster and its CA.
 * @param caFile - as it was given
 * @returns lines for the user
 */
export async function importCaHistory(session: CaSession, plan: Plan, caFile: string): Promise<readonly string[]> {
  const { dir, dirState, now } = session;
  const ca = (await isAdopted(dirState)) ? await readSigningCertificate(dir) : undefined;
  if (ca === undefined) return [];
  const folders = [dirname(resolve(caFile))];
  const lines: string[] = [];
  const added = await recordFoundCertificates(plan, dirState, now(), folders);
  const names = [...new Set(added.map(({ certificate }) => quoteIfNeeded(certificate.commonName)))];
  const shown = [...names.slice(0, maxNames), ...(names.length > maxNames ? ['…'] : [])].join(', ');
  if (added.length > 0) lines.push(`recorded ${pluralize(added.length, 'existing certificate')}: ${shown}`);
  for (const path of await listCandidates(dirState, folders)) {
    const revocations = await readBytes(path, maxCrlBytes)
      .then((bytes) => parseRevocations(bytes, path, ca))
      .catch(() => undefined);
    if (revocations === undefined && path.endsWith('.crl')) lines.push(`warning: ${path} is not a readable CRL`);
    if (revocations === undefined || revocations.size === 0) continue;
    await importRevocations(session, revocations);
    lines.push(`imported ${pluralize(revocations.size, 'revocation')} from ${path}`);
  }
  return lines;
}

/**
 * @returns its serial number
 * @throws {@link WizardError} `not-revocable`
 */
async function recordFile(dir: string, path: string, now: Date): Promise<string> {
  const chain = await readCertificates(path);
  const [certificate] = chain;
  const { serial, fingerprint } = certificate;
  const folders = await listCaFolders(dir);
  const ca = (await readKnownChains(dir)).find(
    (each) => folders.includes(each.folder) && descendsFrom(chain, each.certificate),
  );
  if (ca === undefined)
    throw new WizardError('not-revocable', `${path} was not signed by the CA in ${dir}`, {
      hint: `revoke it at its issuer, ${quoteIfNeeded(certificate.issuer)}`,
    });
  const profile = certificate.isAuthority ? 'intermediate' : profileOf(undefined, certificate);
  await withDirLedger({ dir }, (ledger) => recordFound(ledger, [{ certificate, profile, path }], now), ca.folder);
  const entry = await withDirLedger({ dir }, (ledger) => ledger.find(serial), ca.folder);
  if (entry?.fingerprint === fingerprint) return serial;
  throw new WizardError('not-revocable', `${path} has the same serial number as the certificate of ${entry?.subject}`, {
    hint: `to revoke both: ${command('cert revoke', serial)}`,
  });
}

/**
 * Replaces the paths of certificate files by their serial numbers, and adds those certificates to the ledger.
 * A name in the ledger takes precedence over a file.
 * @throws {@link WizardError} `not-revocable`
 * @throws {@link PkiError}
 */
export async function resolveCertificateFiles(
  { dir, now }: Pick<Session, 'dir' | 'now'>,
  names: readonly string[],
): Promise<string[]> {
  const isKnown = (subject: string): Promise<boolean> =>
    withDirLedgers({ dir }, (ledgers) => [...selectFromLedgers(ledgers, { now: now(), subject })].length > 0);
  const resolved: string[] = [];
  for (const name of names)
    resolved.push((await isFile(name)) && !(await isKnown(name)) ? await recordFile(dir, resolve(name), now()) : name);
  return resolved;
}
