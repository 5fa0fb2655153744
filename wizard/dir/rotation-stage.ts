import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isTaken, makeFolder, readTrust } from '#pki';
import { droppedPkiFolder, nextPkiFolder, oldPkiFolder, pkiFolder, revocationFile } from './layout.js';

/**
 * The stages of replacing the CA. Only the existing folders tell the stage, so that one rename changes it. An ordinary apply then
 * updates all other files:
 *
 * | stage           | signs | trusted       | folders          |
 * |-----------------|-------|---------------|------------------|
 * | none            | pki   | pki           | pki              |
 * | both-trusted    | pki   | pki, pki-next | pki, pki-next    |
 * | leaves-replaced | pki   | pki, pki-old  | pki, pki-old     |
 * | old-dropped     | pki   | pki           | pki, pki-dropped |
 */
export type Stage = 'none' | 'both-trusted' | 'leaves-replaced' | 'old-dropped';

const isThere = (dir: string, folder: string): Promise<boolean> => isTaken(join(dir, folder));

/** Call `settleExchange` first. */
export async function stageOf(dir: string): Promise<Stage> {
  if (await isThere(dir, nextPkiFolder)) return 'both-trusted';
  if (await isThere(dir, oldPkiFolder)) return 'leaves-replaced';
  return (await isThere(dir, droppedPkiFolder)) ? 'old-dropped' : 'none';
}

/** Completes an exchange of the CAs that was interrupted between its two renames. Needs DIR's lock. */
export async function settleExchange(dir: string): Promise<void> {
  if (await isThere(dir, pkiFolder)) return;
  const begun = (await isThere(dir, oldPkiFolder)) && (await isThere(dir, nextPkiFolder));
  if (begun) await move(dir, nextPkiFolder, pkiFolder);
}

/** Makes the next CA the signing one. Needs DIR's lock. */
export async function exchange(dir: string): Promise<void> {
  await move(dir, pkiFolder, oldPkiFolder);
  await move(dir, nextPkiFolder, pkiFolder);
}

export async function move(dir: string, from: string, to: string): Promise<void> {
  await makeFolder(dirname(join(dir, to)));
  await rename(join(dir, from), join(dir, to));
}

/** The folder of the second trusted CA, if there is one. */
export async function companionOf(dir: string): Promise<string | undefined> {
  const stage = await stageOf(dir);
  if (stage === 'both-trusted') return nextPkiFolder;
  return stage === 'leaves-replaced' ? oldPkiFolder : undefined;
}

// Which CA certificates and which revocation list members and users get while the CA is being replaced.

/** The trusted root certificates in PEM, the signing CA's first. @throws PkiError `authority-absent`, `authority-broken` */
export async function trustOf(dir: string): Promise<string> {
  const companion = await companionOf(dir);
  const folders = [pkiFolder, ...(companion === undefined ? [] : [companion])];
  return (await Promise.all(folders.map((folder) => readTrust(join(dir, folder))))).join('');
}

/**
 * The revocation list that members use. A file contains only one list, so while two CAs are trusted it is the old one's, whose revoked
 * certificates stay rejected. `cert revoke` refuses to work in that time.
 */
export const revocationsOf = async (dir: string): Promise<string> =>
  join(dir, (await stageOf(dir)) === 'leaves-replaced' ? oldPkiFolder : pkiFolder, revocationFile);
