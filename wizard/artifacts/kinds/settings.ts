import { join } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { withSettingsPassword } from '#templates';
import { readPassword } from '../../dir/passwords.js';
import { type ArtifactKind, artifactPhases } from '../artifact.js';

/** An application's settings. They may contain its password, so no difference is shown. */
export interface SettingsArtifact {
  readonly kind: 'settings';
  readonly path: string;
  readonly title: string;
  /** With a placeholder for the password. */
  readonly content: string;
  readonly passwordPath: string;
}

export async function withKitPassword(dir: string, { passwordPath }: SettingsArtifact, text: string): Promise<string> {
  const password = await readPassword(join(dir, passwordPath));
  return password === undefined ? text : withSettingsPassword(text, password);
}

export const settingsKind: ArtifactKind<SettingsArtifact, { readonly isCurrent: boolean }> = {
  phase: artifactPhases.files,
  called: 'file',
  title: ({ title }) => title,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: async (dir, artifact) => {
    const found = await readTextIfPresent(join(dir, artifact.path));
    if (found === undefined) return undefined;
    return { isCurrent: found === (await withKitPassword(dir, artifact, artifact.content)) };
  },
  compare: (_artifact, { isCurrent }) =>
    isCurrent ? undefined : { action: 'replace', because: 'content differs from the plan' },
  make: async ({ dir }, artifact) => {
    await replaceFile(join(dir, artifact.path), await withKitPassword(dir, artifact, artifact.content), privateMode);
  },
};
