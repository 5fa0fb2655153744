import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { currentUsername, pathExists, privateMode, replaceFile } from '#pki';
import { openHistoryFile } from '../../access/history/file.js';
import { updatePasswords } from '../../access/passwords.js';
import { privateFolderMode } from '../../artifacts/artifact.js';
import { desiredArtifacts } from '../../artifacts/desired.js';
import { handlerOf } from '../../artifacts/kinds.js';
import { ArtifactRunContext } from '../../artifacts/run-context.js';
import { kitFiles, kitFolder } from '../../workspace/layout.js';
import { generatePassword } from '../../workspace/passwords.js';
import type { Workspace } from '../../workspace.js';
import { tryAsRoot } from './observe.js';

export interface ReplacedPassword {
  readonly user: string;
  /** Why the store still accepts the old one; undefined if it does not. */
  readonly failure: string | undefined;
}

/** They have the hashes of the passwords. Other edits of the plan stay pending. */
async function rewriteInitialAccessFiles(workspace: Workspace): Promise<void> {
  const { plan } = workspace;
  const exists = (path: string): Promise<boolean> => pathExists(join(workspace.dir, path));
  const run = new ArtifactRunContext(workspace);
  for (const artifact of desiredArtifacts(plan, workspace.dir, new Set())) {
    if (artifact.kind !== 'access') continue;
    const present = await Promise.all([artifact, ...artifact.passwords].map(({ path }) => exists(path)));
    if (!present.includes(false)) await handlerOf(artifact).take(run, 'replace');
  }
}

/** Generates a password into the client kit, and sets it in the store, which invalidates the user's tokens. Needs DIR's lock. */
export async function replacePassword(workspace: Workspace, user: string): Promise<ReplacedPassword> {
  const { dir, now } = workspace;
  const password = generatePassword();
  await mkdir(join(dir, kitFolder(user)), { recursive: true, mode: privateFolderMode });
  await replaceFile(join(dir, kitFiles(user).password), `${password}\n`, privateMode);
  await rewriteInitialAccessFiles(workspace);
  const outcome = await tryAsRoot(workspace, async ({ auth }, signal) =>
    (await auth.userList({ signal })).includes(user) ? updatePasswords(auth, [{ user, password }], dir, signal) : [],
  );
  if ('unknown' in outcome) return { user, failure: outcome.unknown };
  await openHistoryFile(dir).record([{ kind: 'password-replaced', user, by: currentUsername() }], now());
  return { user, failure: undefined };
}
