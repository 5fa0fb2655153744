import { join } from 'node:path';
import {
  type AuthorityChain,
  authorityFiles,
  type Certificate,
  certificatesOf,
  isRoot,
  PkiError,
  readBytes,
  toTrustAnchorPem,
} from '#pki';
import { maxCrlBytes, pkiFolder } from '../dir/layout.ts';
import { outgoingCaFolders } from '../dir/rotation-stage.ts';
import { anchorOf, isKept, listedCas, listedMarker, type MemberTrust } from '../dir/trusted-cas.ts';
import { enginesByName } from '../members/engine/engines.ts';
import type { EngineName } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';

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

/**
 * Returns the content of a member's CA file. Pure.
 * @param chains - The cluster's trusted CAs: several during a rotation.
 */
export function formatMemberCas(chains: readonly AuthorityChain[], trust: MemberTrust): string {
  const { verifiesCrls, needsMarkedAnchors } = enginesByName[trust.engine];
  const format = (cas: readonly Certificate[]): string =>
    [...new Set(cas.map((ca) => (needsMarkedAnchors && !isRoot(ca) ? toTrustAnchorPem(ca) : ca.pem)))].join('');
  // A member's own chain has only one of the CAs that sign revocation lists during a rotation.
  const belowKeptRoots = verifiesCrls && chains.length > 1 ? chains.filter((chain) => isKept(chain, trust)) : [];
  const listSigners = belowKeptRoots.flatMap(certificatesOf).flatMap((ca) => (isRoot(ca) ? [] : ca.pem));
  const listed = format(listedCas(trust));
  return [format(chains.map((chain) => anchorOf(chain, trust))), ...listSigners, listed && listedMarker, listed].join(
    '',
  );
}
