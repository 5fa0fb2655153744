// Checks that run before a CA rotation that changes the key type.

import { join } from 'node:path';
import { certificateKeyType, isMlDsa, mlDsaRequirement, readCertificate } from '#pki';
import { hasPortal, isPortalWithoutKeyMoves } from '../../access/records/synchronize.js';
import { tlsHandshake } from '../../client/handshake.js';
import { portalFiles, portalFolder } from '../../dir/layout.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { isStopped } from '../../runtime/runtimes.js';
import type { Workspace } from '../../workspace.js';

/** Refuses a new key type while the portal runs an earlier release, which would then stop renewing all kits. */
async function requireCurrentPortal({ plan, dir }: Workspace): Promise<void> {
  if (plan.portal === undefined || !(await hasPortal(plan, dir))) return;
  const { member } = plan.portal;
  const present = await readCertificate(join(dir, portalFolder(member), portalFiles.authority));
  if (certificateKeyType(present) === plan.pki.keyType || !(await isPortalWithoutKeyMoves(plan, dir))) return;
  const upgrade = member === undefined ? 'restart the portal with this release' : command('deploy');
  const what = "the portal runs an earlier release, which can't move kits to another key type";
  throw new WizardError('rotation', what, { hint: `${upgrade}, then run the same command again` });
}

/** Refuses a change to ML-DSA keys if a running member does not accept that signature algorithm from clients. */
async function requireMlDsaMembers({ plan, dir, signal }: Workspace): Promise<void> {
  if (!isMlDsa(plan.pki.keyType) || (await isStopped(plan, dir))) return;
  const unable: string[] = [];
  for (const { name, host, clientPort: port } of plan.members) {
    const { signatureAlgorithms = [] } = await tlsHandshake({ endpoint: { host, port }, signal });
    if (signatureAlgorithms.length > 0 && !signatureAlgorithms.some((each) => /ml-?dsa/i.test(each))) unable.push(name);
  }
  if (unable.length === 0) return;
  const what = `the Node.js of ${unable.join(', ')} does not support ML-DSA`;
  throw new WizardError('rotation', what, { hint: `run the members with ${mlDsaRequirement} first` });
}

/** Throws `rotation` if a running member or portal does not support the change of key type. */
export async function requireKeyTypeSupport(workspace: Workspace): Promise<void> {
  await requireCurrentPortal(workspace);
  await requireMlDsaMembers(workspace);
}
