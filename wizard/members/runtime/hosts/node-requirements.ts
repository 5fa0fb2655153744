// Decides what happens if a host has a newer Node.js than the release that it is offered, as after `deploy --node`.

import { defaultNodeMajor, defaultNodeVersion, isKnownPatchedNode } from '../../packaging/node-versions.ts';
import type { Release, ReleaseOptions } from '../../packaging/release.ts';
import { atLeast, type Condition, equals, type HostRequirement, not, startsWith, warnIf } from './conditions.ts';

/** The keys in a host's report for its two releases: one for the member, and one for the portal and upkeep. */
export const reportKeys = {
  release: { id: 'program', node: 'node' },
  tools: { id: 'tools-release', node: 'tools-node' },
} as const;

export type ReleaseUse = keyof typeof reportKeys;

const hasKnownNode = (release: Release | undefined): release is Release & { readonly nodeVersion: string } =>
  release?.nodeVersion !== undefined && release.nodeVersion !== 'unknown';

const above = (key: string, version: string): Condition[] => [...atLeast(key, version), not(equals(key, version))];

/**
 * Returns the conditions under which an installer keeps the installed release, as requirements that the host then
 * violates. An installer is written without knowing its host, whose patched Node.js has to survive it.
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

/**
 * Warns if installing the release would downgrade the host's Node.js. Hosts that keep their release are exempt; an
 * installer adds `keeps USE` to their report.
 */
export function noOlderNode(use: ReleaseUse, release: Release | undefined): HostRequirement[] {
  if (!hasKnownNode(release)) return [];
  const key = reportKeys[use].node;
  const what = `its Node.js {${key}} is replaced with the older ${release.nodeVersion}; to keep it, deploy with --node {${key}}`;
  return [warnIf([not(equals('keeps', use)), ...above(key, release.nodeVersion)], what)];
}
