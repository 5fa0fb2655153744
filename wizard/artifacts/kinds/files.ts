import { join } from 'node:path';
import {
  ensureFolder,
  modeOf,
  privateMode,
  publicMode,
  readTextIfPresent,
  replaceFile,
  setMode,
  writeNewFile,
} from '#pki';
import { readChains } from '../../dir/authority-history.ts';
import { requireReadableCrls } from '../../dir/compromised-keys.ts';
import { generatePassword } from '../../dir/passwords.ts';
import { readAdoptedServerCas, trustedCaFolders } from '../../dir/rotation-stage.ts';
import type { MemberTrust } from '../../dir/trusted-cas.ts';
import type { EngineName } from '../../plan/plan.ts';
import { type ArtifactKind, artifactPhases } from '../artifact.ts';
import { formatMemberCas, readMemberCrl } from '../member-trust.ts';
import { digestIfPresent } from '../reference.ts';
import { textDiff } from '../text-diff.ts';

export interface At {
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

export const fileKind: ArtifactKind<FileArtifact, string> = {
  phase: artifactPhases.files,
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

export const folderKind: ArtifactKind<At & { readonly kind: 'folder'; readonly mode: number }, number> = {
  phase: artifactPhases.folders,
  called: 'folder',
  title: () => 'folder',
  modes: (artifact) => [artifact],
  observe: (dir, { path }) => modeOf(join(dir, path)),
  compare: () => undefined,
  make: async ({ dir }, { path, mode }) => {
    await ensureFolder(join(dir, path));
    await setMode(join(dir, path), mode);
  },
};

/** The file with a user's password. */
export const passwordKind: ArtifactKind<At & { readonly kind: 'password'; readonly user: string }, number> = {
  phase: artifactPhases.passwords,
  called: 'password',
  title: ({ user }) => `password of ${user}`,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: (dir, { path }) => modeOf(join(dir, path)),
  compare: () => undefined,
  make: async ({ dir, passwords }, { path, user }) => {
    await writeNewFile(join(dir, path), `${passwords.get(user) ?? generatePassword()}\n`, privateMode);
  },
};

export interface TrustArtifact extends At {
  readonly kind: 'trust';
  /** Set for a member's file. Any other is for clients, which verify the members with it. */
  readonly member?: MemberTrust;
}

/** A copy of the CA certificates that are trusted. */
export const trustBundleKind: ArtifactKind<TrustArtifact, string> = {
  phase: artifactPhases.files,
  called: 'file',
  title: () => 'CA certificate',
  modes: ({ path }) => [{ path, mode: publicMode }],
  observe: (dir, { path }) => readTextIfPresent(join(dir, path)),
  compare: ({ member }, existing, { trust: roots, chains, serverCas }) => {
    const wanted = roots && (member === undefined ? roots + serverCas : formatMemberCas(chains, member));
    if (existing === wanted) return undefined;
    return { action: 'replace', because: 'content differs from the plan', diff: diffOf(existing, wanted) };
  },
  make: async (run, { path, member }) => {
    const { dir } = run;
    // This also fails if one of the CAs is unreadable.
    const roots = await run.trust();
    const content =
      member === undefined
        ? roots + (await readAdoptedServerCas(dir, roots))
        : formatMemberCas(await readChains(dir, await trustedCaFolders(dir)), member);
    await replaceFile(join(dir, path), content, publicMode);
  },
};

/** No diff is shown between certificates, because PEM is not readable. */
const diffOf = (existing: string, wanted: string | undefined): readonly string[] =>
  wanted === undefined || /^-----BEGIN (TRUSTED )?CERTIFICATE/m.test(existing) ? [] : textDiff(existing, wanted);

/** A copy of the revocation list. */
export const crlKind: ArtifactKind<At & { readonly kind: 'crl'; readonly engine: EngineName }, string> = {
  phase: artifactPhases.revocations,
  called: 'file',
  title: () => 'revocation list',
  modes: ({ path }) => [{ path, mode: publicMode }],
  observe: (dir, { path }) => digestIfPresent(join(dir, path)),
  compare: ({ engine }, digest, reference) =>
    digest === reference.crl[engine] ? undefined : { action: 'replace', because: 'outdated' },
  make: async ({ dir }, { path, engine }) => {
    await copyCrl(dir, path, engine);
  },
};

/**
 * Copies the revocation list to a member's tree, atomically.
 * @param path - relative to DIR
 */
export async function copyCrl(dir: string, path: string, engine: EngineName): Promise<void> {
  await requireReadableCrls(dir);
  await replaceFile(join(dir, path), await readMemberCrl(dir, engine), publicMode);
}
