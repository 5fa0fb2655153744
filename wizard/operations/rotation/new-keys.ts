import { join } from 'node:path';
import { authorityState, isSignedBy } from '#pki';
import { handlerOf } from '../../artifacts/kinds.ts';
import { ArtifactRunContext } from '../../artifacts/run-context.ts';
import { listCertificates, readCertificates } from '../../certificates/managed.ts';
import { issuedFolder, pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withResource } from '../../util/resources.ts';

// Replaces the keys that `--new-keys` covers but apply does not. For the plan's keys, see artifacts/issuer.ts.

/**
 * Reissues the certificates in DIR/issued with new keys. It skips those that are revoked or already from the new CA.
 */
export async function reissueAdHocCertificates(workspace: Workspace): Promise<void> {
  const { plan, dir, dirState, now } = workspace;
  const authority = await authorityState(join(dir, pkiFolder));
  if (authority.state !== 'whole') return;
  const listed = (await listCertificates(plan, dirState)).filter(({ artifact }) =>
    artifact.path.startsWith(issuedFolder('')),
  );
  return withResource(new ArtifactRunContext(workspace), async (run) => {
    for (const { artifact, certificate, standing } of await readCertificates(listed, dir, now())) {
      if (standing === 'revoked' || certificate === undefined || isSignedBy(certificate, authority.certificate))
        continue;
      await handlerOf(artifact).take(run, 'replace');
    }
  });
}
