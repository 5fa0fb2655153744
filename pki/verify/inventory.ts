// Finds the certificates, keys, CAs and revocation lists in files and folders, and pairs them by their content.

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { readdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { PkiError } from '../errors.js';
import { withFileErrors } from '../files/file-errors.js';
import { isFolder, readBytes } from '../files/read-files.js';
import { buildChain, certificatesFromItems } from '../x509/bundle.js';
import { type Certificate, isRoot, keyMatchesCertificate } from '../x509/certificate.js';
import { type PemItem, parsePemItems } from '../x509/contents.js';
import { toPem } from '../x509/pem.js';
import { isCrlSignedBy } from './revocation.js';

export interface InventoryFile {
  /** Absolute. */
  readonly path: string;
  /** For a file with several kinds of content, the first that applies in this order. */
  readonly kind: 'certificate' | 'authority' | 'revocation list' | 'key' | 'request' | 'unreadable';
  readonly certificates: readonly Certificate[];
  /** Unencrypted keys only. */
  readonly keys: readonly KeyObject[];
  /** In DER. */
  readonly lists: readonly Buffer[];
  /** Why it is unreadable. */
  readonly error?: PkiError;
}

/** A file in a folder that is not among an inventory's files. */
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
/** When scanning a folder, files with other names are read only if small, and reported only if recognised. */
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
    // Keys that are encrypted in OpenSSL's old format have headers, which RFC 7468 does not allow.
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

/** Undefined for a folder. */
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
  // Kubernetes keeps the originals of a mounted Secret in folders that begin with two dots.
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

/** Prefers the same folder, and then the longest common path and name. */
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
  /** `files`, plus the other files in the folder of a given file. */
  readonly #candidates: readonly InventoryFile[];

  private constructor({ files, ignored }: FolderContents, neighbours: readonly InventoryFile[]) {
    this.files = files;
    this.ignored = ignored;
    this.#candidates = [...files, ...neighbours];
  }

  /** Searches folders recursively. A file that can't be read is listed with its error. @throws PkiError for a folder */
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

  /** The file with the CA that has signed a certificate or a revocation list. Files with a root come first. */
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
