// Decides how much of the release on the hosts stays. Pure.

import { isOlderVersion, isSupportedNode } from './node-versions.ts';
import type { DeployedRelease, ReleaseRequest } from './release.ts';

/** Identifies a build of Quorate, whichever Node.js it is packaged with. */
export interface Code {
  readonly version: string;
  readonly codeId?: string | undefined;
}

/** `release` keeps the whole release, `node` only its Node.js. With `nothing`, a Node.js has to be chosen. */
export type Reuse = 'release' | 'node' | 'nothing';

export type ReuseFacts = Code & Pick<DeployedRelease, 'nodeVersion' | 'chosenWith' | 'staysIfNewer'>;

export const isSameCode = (one: Code, other: Code): boolean =>
  one.version === other.version && one.codeId === other.codeId;

/** @param found - Undefined for a version that did not yet report or record its own. */
export const isEarlierQuorate = (found: string | undefined, ownVersion: string): boolean =>
  found === undefined || isOlderVersion(found, ownVersion);

/** A release that `--program` has named stays until a later Quorate than the one that installed it is used. */
export const isStillChosen = (chosenWith: string | undefined, ownVersion: string): boolean =>
  chosenWith !== undefined && !isOlderVersion(chosenWith, ownVersion);

/** @param own - The Quorate that runs the command. */
export function chooseReuse(deployed: ReuseFacts, { node }: Pick<ReleaseRequest, 'node'>, own: Code): Reuse {
  const { nodeVersion } = deployed;
  if (nodeVersion === undefined || (node !== undefined && node.replace(/^v/, '') !== nodeVersion)) return 'nothing';
  if (isSameCode(deployed, own)) return 'release';
  const isNewer = deployed.staysIfNewer && isOlderVersion(own.version, deployed.version);
  if (node === undefined && (isNewer || isStillChosen(deployed.chosenWith, own.version))) return 'release';
  return isSupportedNode(nodeVersion) ? 'node' : 'nothing';
}
