// What happens if a host has a newer Node.js than the release that it is offered, as after `deploy --node`.

import { defaultNodeMajor, defaultNodeVersion, isKnownPatchedNode } from '../../packaging/node-versions.js';
import type { Release, ReleaseOptions } from '../../packaging/release.js';
import { atLeast, type Condition, equals, type HostRequirement, not, startsWith, warnIf } from './conditions.js';

/** A host has one release for its member, and one for the portal and upkeep. These are their keys in its report. */
export const reportKeys = {
  release: { id: 'program', node: 'node' },
  tools: { id: 'tools-release', node: 'tools-node' },
} as const;

export type ReleaseUse = keyof typeof reportKeys;

const hasKnownNode = (release: Release | undefined): release is Release & { readonly nodeVersion: string } =>
  release?.nodeVersion !== undefined && release.nodeVersion !== 'unknown';

const above = (key: string, version: string): Condition[] => [...atLeast(key, version), not(equals(key, version))];

/**
 * A host that violates one of these keeps its release. A patch has to outlast deployments that did not ask to undo it:
 * an installer is written without knowing its host, and another administrator may be unable to download that version.
 */
export function reasonsToKeep(
  use: ReleaseUse,
  offered: Release | undefined,
  { node, program }: ReleaseOptions,
): HostRequirement[] {
  if (!hasKnownNode(offered) || node !== undefined || program !== undefined) return [];
  const keys = reportKeys[use];
  const hasSameQuorate = startsWith(keys.id, offered.id.replace(/[0-9a-f]{8}$/, ''));
  const isNewer = above(keys.node, offered.nodeVersion);
  const isPatched = [startsWith(keys.node, `${defaultNodeMajor}.`), ...atLeast(keys.node, defaultNodeVersion)];
  const alternatives = isKnownPatchedNode(offered.nodeVersion) ? [[...isPatched, ...isNewer]] : [isPatched, isNewer];
  const what = `keeping the installed release, whose Node.js {${keys.node}} is preferred to ${offered.nodeVersion}`;
  return alternatives.map((conditions) => warnIf([hasSameQuorate, ...conditions], what));
}

/** For the hosts that get the release all the same. An installer adds `keeps USE` to the report of the others. */
export function noOlderNode(use: ReleaseUse, release: Release | undefined): HostRequirement[] {
  if (!hasKnownNode(release)) return [];
  const key = reportKeys[use].node;
  const what = `its Node.js {${key}} is replaced with the older ${release.nodeVersion}; to keep it, deploy with --node {${key}}`;
  return [warnIf([not(equals('keeps', use)), ...above(key, release.nodeVersion)], what)];
}
