// Finds the certificates, keys, CAs and revocation lists in files and folders, and pairs them by their content.

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { PkiError } from '../errors.ts';
import { withFileErrors } from '../files/file-errors.ts';
import { isFolder, readBytes } from '../files/read-files.ts';
import { buildChain, certificatesFromItems } from '../x509/bundle.ts';
import { type Certificate, isRoot, keyMatchesCertificate } from '../x509/certificate.ts';
import { type PemItem, parsePemItems } from '../x509/contents.ts';
import { toPem } from '../x509/pem.ts';
import { isCrlSignedBy } from './revocation.ts';

export interface InventoryFile {
  /** The absolute path. */
  readonly path: string;
  /** What the file contains. If it has several kinds of content, this is the first that applies in the order below. */
  readonly kind: 'certificate' | 'authority' | 'revocation list' | 'key' | 'request' | 'unreadable';
  readonly certificates: readonly Certificate[];
  /** The private keys in the file. Encrypted keys are left out. */
  readonly keys: readonly KeyObject[];
  /** The revocation lists, in DER. */
  readonly lists: readonly Buffer[];
  /** Why the file is unreadable, if it is. */
  readonly error?: PkiError;
}

/** A file in a scanned folder that the inventory leaves out, with the reason. */
export interface IgnoredFile {
  readonly path: string;
  readonly why: string;
}

interface FolderContents {
  readonly files: InventoryFile[];
  readonly ignored: IgnoredFile[];
}

const maxFileBytes = 64 * 1024 * 1024;
const maxFiles = 20_000;
/**
 * The usual extensions of certificates and revocation lists. In a scan of a folder, a file with another name is read
 * only if it is small, and is reported only if its content is recognised.
 */
const usualName = /\.(crt|cer|cert|pem|der|crl|p7b)$/i;
const maxOtherFileBytes = 1024 * 1024;

function keysOf(items: readonly PemItem[]): KeyObject[] {
  return items.flatMap(({ kind, label, der }) => {
    try {
      return kind === 'key' ? [createPrivateKey(toPem(label, der))] : [];
    } catch {
      return [];
    }
  });
}

function kindOf(items: readonly PemItem[], certificates: readonly Certificate[]): InventoryFile['kind'] {
  if (certificates.length > 0)
    return certificates.every(({ isAuthority }) => isAuthority) ? 'authority' : 'certificate';
  return (['revocation list', 'key'] as const).find((kind) => items.some((item) => item.kind === kind)) ?? 'request';
}

async function readFile(path: string): Promise<InventoryFile> {
  const empty = { path, certificates: [], keys: [], lists: [] };
  try {
    const bytes = await readBytes(path, maxFileBytes);
    // Detect keys in OpenSSL's old encrypted format first. They have PEM headers, which RFC 7468 does not allow.
    if (bytes.includes('Proc-Type: 4,ENCRYPTED')) return { ...empty, kind: 'key' };
    const items = parsePemItems(bytes, {
      code: 'certificate-unreadable',
      what: 'certificate',
      labels: ['CERTIFICATE'],
      where: path,
    });
    const certificates = certificatesFromItems(items, path);
    const lists = items.filter(({ kind }) => kind === 'revocation list').map(({ der }) => der);
    return { path, kind: kindOf(items, certificates), certificates, keys: keysOf(items), lists };
  } catch (error) {
    if (error instanceof PkiError) return { ...empty, kind: 'unreadable', error };
    throw error;
  }
}

/** Reads one entry of a folder, or says why it is ignored. Returns undefined for a subfolder. */
async function readEntry(path: string): Promise<InventoryFile | IgnoredFile | undefined> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return { path, why: 'a broken link, or permission denied' };
  if (found.isDirectory()) return undefined;
  if (!found.isFile()) return { path, why: 'not a regular file' };
  if (!usualName.test(path) && found.size > maxOtherFileBytes) return { path, why: 'larger than 1 MiB' };
  const file = await readFile(path);
  if (file.kind !== 'unreadable' || (usualName.test(path) && !/key\.(pem|der)$/.test(path))) return file;
  const isDenied = file.error?.code === 'permission-denied';
  return { path, why: isDenied ? 'permission denied' : 'not a certificate, key or revocation list' };
}

async function readFolder(folder: string, recursive: boolean): Promise<FolderContents> {
  const names = await withFileErrors('read', folder, () => readdir(folder, { recursive }));
  if (names.length > maxFiles)
    throw new PkiError('file-failed', `${folder} has more than ${maxFiles} files`, {
      path: folder,
      hint: 'name a folder inside it',
    });
  const contents: FolderContents = { files: [], ignored: [] };
  // Skip folders that begin with two dots, where Kubernetes keeps the originals of a mounted Secret's files.
  for (const path of names
    .filter((name) => !/(^|\/)\.\./.test(name))
    .sort()
    .map((name) => join(folder, name))) {
    const entry = await readEntry(path);
    if (entry === undefined) continue;
    if ('why' in entry) contents.ignored.push(entry);
    else contents.files.push(entry);
  }
  return contents;
}

/**
 * Returns the file that is closest to `path`. It prefers the same folder, and then the longest common prefix of the
 * paths.
 */
function nearestTo(path: string, files: readonly InventoryFile[]): InventoryFile | undefined {
  const score = ({ path: other }: InventoryFile): number =>
    (dirname(other) === dirname(path) ? 10_000 : 0) +
    [...`${path}\0`].findIndex((character, at) => character !== other[at]);
  return files.toSorted((a, b) => score(b) - score(a))[0];
}

export class Inventory {
  /** The files given as arguments, or found in a given folder. */
  readonly files: readonly InventoryFile[];
  /** The other files in the given folders. */
  readonly ignored: readonly IgnoredFile[];
  /**
   * The files that are searched for a matching key, certificate or CA: `files`, and the files beside each given file.
   */
  readonly #candidates: readonly InventoryFile[];

  private constructor({ files, ignored }: FolderContents, neighbours: readonly InventoryFile[]) {
    this.files = files;
    this.ignored = ignored;
    this.#candidates = [...files, ...neighbours];
  }

  /**
   * Reads the given files, and searches the given folders recursively. An unreadable file is listed with its error.
   * @throws {@link PkiError} if a given folder cannot be listed or has too many files.
   */
  static async scan(paths: readonly string[]): Promise<Inventory> {
    const files: InventoryFile[] = [];
    const ignored: IgnoredFile[] = [];
    const parents = new Set<string>();
    for (const path of paths.map((each) => resolve(each))) {
      if (await isFolder(path)) {
        const contents = await readFolder(path, true);
        files.push(...contents.files);
        ignored.push(...contents.ignored);
      } else {
        files.push(await readFile(path));
        parents.add(dirname(path));
      }
    }
    const neighbours = await Promise.all(
      [...parents].map((folder) => readFolder(folder, false).catch(() => undefined)),
    );
    return new Inventory(
      { files, ignored },
      neighbours.flatMap((each) => each?.files ?? []),
    );
  }

  /** The file with the private key of a certificate. */
  keyOf({ path, certificates: [leaf] }: InventoryFile): InventoryFile | undefined {
    const near = this.#candidates.filter((file) => dirname(file.path) === dirname(path));
    const hasKey = ({ keys }: InventoryFile): boolean =>
      leaf !== undefined && keys.some((key) => keyMatchesCertificate(key, leaf));
    return nearestTo(path, near.filter(hasKey)) ?? this.#candidates.find(hasKey);
  }

  /** The file with the certificate of a key. */
  certificateOf({ path, keys }: InventoryFile): InventoryFile | undefined {
    const isOwn = ({ certificates: [leaf] }: InventoryFile): boolean =>
      leaf !== undefined && keys.some((key) => keyMatchesCertificate(key, leaf));
    return nearestTo(path, this.#candidates.filter(isOwn));
  }

  /**
   * Finds the file with the CA that signed a certificate or revocation list. Files that contain a root are preferred.
   */
  authorityOf({ path, certificates: [leaf, ...chain], lists: [list] }: InventoryFile): InventoryFile | undefined {
    const hasSigned = ({ certificates }: InventoryFile): boolean =>
      leaf === undefined
        ? list !== undefined && certificates.some((each) => isCrlSignedBy(list, each))
        : buildChain(leaf, chain, certificates) !== undefined;
    const issuers = this.#candidates.filter((file) => file.kind === 'authority' && hasSigned(file));
    return (
      nearestTo(
        path,
        issuers.filter(({ certificates }) => certificates.some(isRoot)),
      ) ?? nearestTo(path, issuers)
    );
  }
}
