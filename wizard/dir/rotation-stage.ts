import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  authorityFiles,
  ensureFolder,
  haveSameKey,
  listSubfolders,
  parseCertificates,
  pathExists,
  pemOf,
  publicMode,
  readCertificates,
  readRootPem,
  readText,
  replaceFile,
  syncFolder,
} from '#pki';
import { adminFiles, adoptedFiles } from './admin-files.ts';
import { droppedPkiFolder, interimPkiFolder, nextPkiFolder, oldPkiFolder, pkiFolder } from './layout.ts';

/**
 * The stages of a CA rotation. The existing folders determine the stage, so that one rename changes it. An ordinary
 * apply then updates all other files:
 *
 * | stage           | signs for clients | signs for servers           | trusted       | folders          |
 * |-----------------|-------------------|-----------------------------|---------------|------------------|
 * | none            | pki               | pki                         | pki           | pki              |
 * | both-trusted    | pki               | pki                         | pki, pki-next | pki, pki-next    |
 * | leaves-replaced | pki               | pki-old; pki after --finish | pki, pki-old  | pki, pki-old     |
 * | old-dropped     | pki               | pki                         | pki           | pki, pki-dropped |
 *
 * `--cancel` returns to both-trusted, and then moves the new CA to pki-dropped.
 *
 * If `--new-keys` is added in leaves-replaced, the new CA may have leaked too. The rotation then passes through
 * both-trusted once more, after which that CA is in pki-interim, and trusted for as long as pki-old is.
 */
export type RotationStage = 'none' | 'both-trusted' | 'leaves-replaced' | 'old-dropped';

const isThere = (dir: string, folder: string): Promise<boolean> => pathExists(join(dir, folder));

async function existing(dir: string, folders: readonly string[]): Promise<readonly string[]> {
  const found = await Promise.all(folders.map((folder) => isThere(dir, folder)));
  return folders.filter((_, position) => found[position]);
}

/** Call `finishCaSwap` first. */
export async function readRotationStage(dir: string): Promise<RotationStage> {
  if (await isThere(dir, nextPkiFolder)) return 'both-trusted';
  if (await isThere(dir, oldPkiFolder)) return 'leaves-replaced';
  return (await isThere(dir, droppedPkiFolder)) ? 'old-dropped' : 'none';
}

/** Completes a CA swap that was interrupted between its two renames. Needs DIR's lock. */
export async function finishCaSwap(dir: string): Promise<void> {
  if (await isThere(dir, pkiFolder)) return;
  const begun = (await isThere(dir, oldPkiFolder)) && (await isThere(dir, nextPkiFolder));
  if (begun) await moveWithinDir(dir, nextPkiFolder, pkiFolder);
}

/** Makes the next CA the signing one. Needs DIR's lock. */
export async function promoteNextCa(dir: string): Promise<void> {
  // This marker remains if a cancellation was interrupted, and the rotation was then resumed.
  await rm(join(dir, nextPkiFolder, 'cancelled' satisfies Marker), { force: true });
  await moveWithinDir(dir, pkiFolder, (await isThere(dir, oldPkiFolder)) ? interimPkiFolder : oldPkiFolder);
  await moveWithinDir(dir, nextPkiFolder, pkiFolder);
}

export async function moveWithinDir(dir: string, from: string, to: string): Promise<void> {
  await ensureFolder(dirname(join(dir, to)));
  await rename(join(dir, from), join(dir, to));
  await syncFolder(dir);
}

/** The folders of all CAs that members may still trust, `pki` first. */
export const listCaFolders = async (dir: string): Promise<readonly string[]> => [
  pkiFolder,
  ...(await existing(dir, [nextPkiFolder, oldPkiFolder, interimPkiFolder, droppedPkiFolder])),
];

/** The folders of all CAs that DIR has or had, `pki` first. */
export async function knownCaFolders(dir: string): Promise<readonly string[]> {
  const retired = (await listSubfolders(join(dir, 'retired'))).filter((name) => name.startsWith('pki-'));
  return [...(await listCaFolders(dir)), ...retired.map((name) => join('retired', name))];
}

/** The folders of the CAs that are trusted until `--finish`, the oldest first. */
export const outgoingCaFolders = async (dir: string): Promise<readonly string[]> =>
  (await isThere(dir, oldPkiFolder)) ? existing(dir, [oldPkiFolder, interimPkiFolder]) : [];

/** The folders of the CAs that members and clients should trust, `pki` first. */
export const trustedCaFolders = async (dir: string): Promise<readonly string[]> => [
  pkiFolder,
  ...(await existing(dir, [nextPkiFolder])),
  ...(await outgoingCaFolders(dir)),
];

/** The folder of the second trusted CA, if there is one. */
export const secondTrustedCaDir = async (dir: string): Promise<string | undefined> => (await trustedCaFolders(dir))[1];

/**
 * The trusted root certificates in PEM, the signing CA's first.
 * @throws {@link PkiError} `authority-absent`, `authority-broken`
 */
export async function readTrustBundle(dir: string): Promise<string> {
  const folders = await trustedCaFolders(dir);
  return [...new Set(await Promise.all(folders.map((folder) => readRootPem(join(dir, folder)))))].join('');
}

/**
 * Returns the CAs that the cluster was adopted with and that `trusted` lacks, in PEM. Clients need them, because the
 * members' certificates may be from another CA, or lack their chain. Members must not accept client certificates of
 * these CAs.
 */
export async function readAdoptedServerCas(dir: string, trusted: string): Promise<string> {
  const path = join(dir, adoptedFiles.ca);
  if (!(await pathExists(path))) return '';
  const own = parseCertificates(Buffer.from(trusted), 'the trusted CAs');
  return pemOf((await readCertificates(path)).filter((ca) => !own.some((each) => haveSameKey(each, ca))));
}

/**
 * Returns the path of a file with all CAs that a client has to trust. That is usually `pki/ca.crt`. During a rotation,
 * and in some adopted DIRs, only the administrator's CA file has them all.
 */
export async function trustBundlePath(dir: string): Promise<string> {
  const own = join(dir, pkiFolder, authorityFiles.certificate);
  const client = join(dir, (await adminFiles(dir)).ca);
  if ((await outgoingCaFolders(dir)).length > 0) return client;
  if (!(await pathExists(client))) return own;
  if (!(await pathExists(own))) return client;
  const isAdopted = await pathExists(join(dir, adoptedFiles.ca));
  return isAdopted && (await readAdoptedServerCas(dir, await readText(own))) !== '' ? client : own;
}

// Marker files in the folder of a CA. They move with it, so they cannot disagree with the stage.

const markers = {
  'signs-servers': 'This CA signs server certificates until quorate cert rotate-ca --finish.\n',
  cancelled: 'The rotation to this CA was cancelled.\n',
  leaked: 'quorate cert rotate-ca --new-keys replaces this CA and every key that it certified.\n',
} as const;
type Marker = keyof typeof markers;

export const writeCaMarker = (dir: string, folder: string, marker: Marker): Promise<void> =>
  replaceFile(join(dir, folder, marker), markers[marker], publicMode);

export const hasCaMarker = (dir: string, folder: string, marker: Marker): Promise<boolean> =>
  isThere(dir, join(folder, marker));

async function firstMarked(dir: string, marker: Marker): Promise<string | undefined> {
  for (const folder of await listCaFolders(dir)) if (await hasCaMarker(dir, folder, marker)) return folder;
  return undefined;
}

/** Whether a rotation with `--new-keys` is in progress. */
export const rotationReplacesKeys = async (dir: string): Promise<boolean> =>
  (await firstMarked(dir, 'leaked')) !== undefined;

/**
 * The folder of the CA that signs the members' certificates. During a rotation that is the old CA, because clients
 * without a new kit can verify no other. Once the rotation has no marker, the members use the new CA.
 */
export const serverCaFolder = async (dir: string): Promise<string> =>
  (await firstMarked(dir, 'signs-servers')) ?? pkiFolder;

/** Makes the CA in `pki` sign the members' certificates from now on. Needs DIR's lock. */
export async function clearServerCaMarkers(dir: string): Promise<void> {
  for (const folder of await listCaFolders(dir)) {
    await rm(join(dir, folder, 'signs-servers' satisfies Marker), { force: true });
    await syncFolder(join(dir, folder));
  }
}
