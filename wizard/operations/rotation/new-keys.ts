import { join } from 'node:path';
import { authorityState, isSignedBy, pathExists, privateMode, replaceFile } from '#pki';
import { findPasswordDifferences, updatePasswords } from '../../access/passwords.js';
import { handlerOf } from '../../artifacts/kinds.js';
import { ArtifactRunContext } from '../../artifacts/run-context.js';
import { listCertificates, readCertificates } from '../../certificates/managed.js';
import { issuedFolder, kitFiles, pkiFolder } from '../../dir/layout.js';
import { generatePassword } from '../../dir/passwords.js';
import { withRootClient } from '../../members/client/client.js';
import type { Workspace } from '../../members/workspace.js';
import { type Plan, usersOf } from '../../plan/plan.js';

// Replaces the secrets that `--new-keys` covers but apply does not. For the plan's keys, see artifacts/issuer.ts.

export const usersWithPasswords = (plan: Plan) => usersOf(plan).filter(({ password }) => password);

/** Writes new passwords to the client kits. */
export async function replacePasswordFiles({ plan, dir }: Workspace): Promise<void> {
  for (const { name } of usersWithPasswords(plan)) {
    const path = join(dir, kitFiles(name).password);
    if (await pathExists(path)) await replaceFile(path, `${generatePassword()}\n`, privateMode);
  }
}

/**
 * Sets the passwords in the store to those in the client kits.
 * @returns An output line for each change.
 */
export const setPasswords = ({ plan, dir, signal }: Workspace): Promise<readonly string[]> =>
  withRootClient(plan, dir, async ({ auth }) =>
    updatePasswords(auth, await findPasswordDifferences(auth, usersOf(plan), dir, signal), dir, signal),
  );

/**
 * Reissues the certificates in DIR/issued with new keys. It skips those that are revoked or already from the new CA.
 */
export async function reissueAdHocCertificates(workspace: Workspace): Promise<void> {
  const { plan, dir, now } = workspace;
  const authority = await authorityState(join(dir, pkiFolder));
  if (authority.state !== 'whole') return;
  const listed = (await listCertificates(plan, dir)).filter(({ artifact }) =>
    artifact.path.startsWith(issuedFolder('')),
  );
  const run = new ArtifactRunContext(workspace);
  try {
    for (const { artifact, certificate, standing } of await readCertificates(listed, dir, now())) {
      if (standing === 'revoked' || certificate === undefined || isSignedBy(certificate, authority.certificate))
        continue;
      await handlerOf(artifact).take(run, 'replace');
    }
  } finally {
    await run.close();
  }
}
