import { join, resolve } from 'node:path';
import { isKeyPair, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { type ArtifactKind, artifactPhases } from '../artifact.ts';

/** A copy of a file with a secret, which is never shown. */
export interface CopyArtifact {
  readonly kind: 'copy';
  readonly path: string;
  /** The original, relative to DIR. It may be deleted once it was copied. */
  readonly from: string;
  readonly title: string;
  /** If the file is half of a key pair: neither half is copied unless they match. */
  readonly keyPair?: CopiedKeyPair;
}

type CopiedFile = Pick<CopyArtifact, 'path' | 'from'>;

export interface CopiedKeyPair {
  readonly certificate: CopiedFile;
  readonly key: CopiedFile;
}

/**
 * A missing file is reported when it is copied.
 * @throws {@link WizardError} `files-refused`
 */
export async function checkKeyPair(dir: string, pair: CopiedKeyPair): Promise<void> {
  const read = async ({ from, path }: CopiedFile) =>
    (await readTextIfPresent(resolve(dir, from))) ?? readTextIfPresent(join(dir, path));
  const certificate = await read(pair.certificate);
  const key = await read(pair.key);
  if (certificate === undefined || key === undefined || isKeyPair(certificate, key)) return;
  const what = `${resolve(dir, pair.key.from)} is not the key of ${resolve(dir, pair.certificate.from)}`;
  const hint = 'write the certificate and its unencrypted key there, both in PEM, then run the same command again';
  throw new WizardError('files-refused', what, { hint });
}

/** @throws {@link WizardError} `files-refused` */
async function readOriginal(dir: string, { from, title, keyPair }: CopyArtifact): Promise<string> {
  const original = resolve(dir, from);
  const text = await readTextIfPresent(original);
  if (text === undefined) {
    const hint = 'write it there, with mode 0600, or correct the path in the plan';
    throw new WizardError('files-refused', `there is no ${title}: ${original}`, { hint });
  }
  if (keyPair !== undefined) await checkKeyPair(dir, keyPair);
  return text;
}

export interface Seen {
  readonly copy: string;
  readonly original: string | undefined;
}

export const copyKind: ArtifactKind<CopyArtifact, Seen> = {
  phase: artifactPhases.files,
  called: 'file',
  title: ({ title }) => title,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: async (dir, { path, from }) => {
    const found = await readTextIfPresent(join(dir, path));
    return found === undefined ? undefined : { copy: found, original: await readTextIfPresent(resolve(dir, from)) };
  },
  compare: (_artifact, seen) =>
    seen.original === undefined || seen.original === seen.copy
      ? undefined
      : { action: 'replace', because: 'the original has changed' },
  checkInput: async (dirState, artifact, written) => {
    if (!written.has(artifact.from)) await readOriginal(dirState.dir, artifact);
  },
  make: async ({ dir }, artifact) => {
    await replaceFile(join(dir, artifact.path), await readOriginal(dir, artifact), privateMode);
    return [];
  },
};
