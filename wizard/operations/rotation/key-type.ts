// Checks that run before a CA rotation that changes the key type.

import { isMlDsa, mlDsaRequirement } from '#pki';
import { tlsHandshake } from '../../members/client/handshake.ts';
import { isStopped } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';

/** Refuses a change to ML-DSA keys if a running member does not accept that signature algorithm from clients. */
export async function requireKeyTypeSupport({ plan, dirState, signal }: Workspace): Promise<void> {
  if (!isMlDsa(plan.pki.keyType) || (await isStopped(plan, dirState))) return;
  const unable: string[] = [];
  for (const { name, host, clientPort: port } of plan.members) {
    const { signatureAlgorithms = [] } = await tlsHandshake({ endpoint: { host, port }, signal });
    if (signatureAlgorithms.length > 0 && !signatureAlgorithms.some((each) => /ml-?dsa/i.test(each))) unable.push(name);
  }
  if (unable.length === 0) return;
  const what = `the Node.js of ${unable.join(', ')} does not support ML-DSA`;
  throw new WizardError('rotation', what, { hint: `run the members with ${mlDsaRequirement} first` });
}
