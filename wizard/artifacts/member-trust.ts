import { join } from 'node:path';
import { authorityFiles, PkiError, readBytes } from '#pki';
import { maxCrlBytes, pkiFolder } from '../dir/layout.js';
import { outgoingCaFolders } from '../dir/rotation-stage.js';
import { enginesByName } from '../engine/engines.js';
import { command } from '../errors/hints.js';
import type { EngineName } from '../plan/plan.js';

// The revocation lists of members. During a rotation, the list of each CA has the revoked serial numbers of all CAs.
// etcd reads one list and compares only serial numbers (checkCRL in its client/pkg/transport). The included store
// applies a list only to certificates of the CA that signed it, so it needs every list, in PEM.

/**
 * The content of a member's revocation file.
 * @throws {@link PkiError} `file-missing`, or another file system error
 */
export async function readMemberCrl(dir: string, engine: EngineName): Promise<Buffer> {
  const outgoing = await outgoingCaFolders(dir);
  const [oldest] = outgoing;
  if (oldest === undefined || !enginesByName[engine].verifiesCrls)
    return readList(join(dir, oldest ?? pkiFolder, authorityFiles.crlDer));
  const lists = [...outgoing, pkiFolder].map((folder) => readList(join(dir, folder, authorityFiles.crlPem)));
  return Buffer.concat(await Promise.all(lists));
}

async function readList(path: string): Promise<Buffer> {
  try {
    return await readBytes(path, maxCrlBytes);
  } catch (error) {
    if (!(error instanceof PkiError) || error.code !== 'file-missing') throw error;
    const hint = `${command('cert crl --renew')} creates it again`;
    throw new PkiError(error.code, error.message, { ...error.details, hint, cause: error });
  }
}
