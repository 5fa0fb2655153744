import { join } from 'node:path';
import {
  makeFolder,
  modeOf,
  PkiError,
  privateMode,
  publicMode,
  readBytes,
  readTextIfPresent,
  replaceFile,
  setMode,
  writeNew,
} from '#pki';
import { revocationListSizeMax } from '../../dir/layout.js';
import { revocationsOf } from '../../dir/rotation-stage.js';
import { generatePassword } from '../../passwords.js';
import { type Kind, phases } from '../artifact.js';
import { digestIfPresent } from '../reference.js';
import { textDiff } from '../text-diff.js';

interface At {
  readonly path: string;
}

/** A file whose content follows from the plan alone. */
export interface FileArtifact {
  readonly kind: 'file';
  readonly path: string;
  readonly mode: number;
  readonly title: string;
  readonly content: string;
}

export const file: Kind<FileArtifact, string> = {
  phase: phases.files,
  called: 'file',
  title: ({ title }) => title,
  modes: (artifact) => [artifact],
  observe: (dir, { path }) => readTextIfPresent(join(dir, path)),
  compare: ({ content }, existing) =>
    existing === content
      ? undefined
      : { action: 'replace', because: 'content differs from the plan', diff: textDiff(existing, content) },
  make: async ({ dir }, { path, content, mode }) => {
    await replaceFile(join(dir, path), content, mode);
  },
};

export const folder: Kind<At & { readonly kind: 'folder'; readonly mode: number }, number> = {
  phase: phases.folders,
  called: 'folder',
  title: () => 'folder',
  modes: (artifact) => [artifact],
  observe: (dir, { path }) => modeOf(join(dir, path)),
  compare: () => undefined,
  make: async ({ dir }, { path, mode }) => {
    await makeFolder(join(dir, path));
    await setMode(join(dir, path), mode);
  },
};

/** The file with a user's password. */
export const password: Kind<At & { readonly kind: 'password'; readonly user: string }, number> = {
  phase: phases.passwords,
  called: 'password',
  title: ({ user }) => `password of ${user}`,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: (dir, { path }) => modeOf(join(dir, path)),
  compare: () => undefined,
  make: async ({ dir, passwords }, { path, user }) => {
    await writeNew(join(dir, path), `${passwords.get(user) ?? generatePassword()}\n`, privateMode);
  },
};

/** A copy of the CA certificates that are trusted. */
export const trust: Kind<At & { readonly kind: 'trust' }, string> = {
  phase: phases.files,
  called: 'file',
  title: () => 'CA certificate',
  modes: ({ path }) => [{ path, mode: publicMode }],
  observe: (dir, { path }) => readTextIfPresent(join(dir, path)),
  compare: (_artifact, existing, reference) =>
    existing === reference.trust
      ? undefined
      : { action: 'replace', because: 'content differs from the plan', diff: diffOf(existing, reference.trust) },
  make: async (run, { path }) => {
    await replaceFile(join(run.dir, path), await run.trust(), publicMode);
  },
};

/** No diff is shown between certificates, because PEM is not readable. */
const diffOf = (existing: string, wanted: string | undefined): readonly string[] =>
  wanted === undefined || existing.startsWith('-----BEGIN CERTIFICATE') ? [] : textDiff(existing, wanted);

/** A copy of the revocation list. */
export const crl: Kind<At & { readonly kind: 'crl' }, string> = {
  phase: phases.files,
  called: 'file',
  title: () => 'revocation list',
  modes: ({ path }) => [{ path, mode: publicMode }],
  observe: (dir, { path }) => digestIfPresent(join(dir, path)),
  compare: (_artifact, digest, reference) =>
    digest === reference.crl ? undefined : { action: 'replace', because: 'outdated' },
  make: async ({ dir }, { path }) => {
    await copyCrl(dir, path);
  },
};

/** Copies the revocation list to a member's tree, atomically. @param path relative to DIR */
export async function copyCrl(dir: string, path: string): Promise<void> {
  await replaceFile(join(dir, path), await readCrl(dir), publicMode);
}

/** Reads the revocation list that members use. @throws PkiError `file-missing`, or another file system error */
export async function readCrl(dir: string): Promise<Buffer> {
  try {
    return await readBytes(await revocationsOf(dir), revocationListSizeMax);
  } catch (error) {
    if (!(error instanceof PkiError) || error.code !== 'file-missing') throw error;
    const hint = 'quorate cert crl --renew creates it again';
    throw new PkiError(error.code, error.message, { ...error.details, hint, cause: error });
  }
}
