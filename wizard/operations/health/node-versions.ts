// Reports an outdated Node.js in the releases on servers, which the servers' own updates do not cover. Pure.

import { type DoctorFinding, doctorAdvisoryFinding, doctorInfoFinding } from '../../doctor/finding.ts';
import {
  defaultNodeVersion,
  describeUnpatchedNode,
  isKnownPatchedNode,
} from '../../members/packaging/node-versions.ts';
import { installerHint } from '../../members/runtime/installer-hints.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { isFilesOnly } from '../../plan/plan.ts';
import { command, type Hint } from '../../util/errors/hints.ts';
import { type Health, ifReadable } from './health.ts';

/**
 * Explains how to replace the members' release. Returns undefined if the members do not run from one.
 * @param options - The options for a deployment over SSH.
 */
export function replacementHint({ plan, dir, manager }: Health, ...options: readonly string[]): Hint | undefined {
  const { run, image } = plan.cluster;
  if (run === 'local' || run === 'external') return undefined;
  const { texts } = runtimeFor(plan);
  if (run === 'statefulset' || (run === 'static-pod' && image !== undefined))
    return `build an image with quorate program quorate.image.tar, push it under a new tag, and set cluster.image to that; then ${command('apply')}, and ${texts.deliver(dir)}`;
  return manager === 'ssh' && !isFilesOnly(plan) ? [{ command: ['deploy', ...options] }] : installerHint(dir);
}

export function nodeVersionProblems(health: Health): DoctorFinding[] {
  const upgradeHint = replacementHint(health);
  const hint = replacementHint(health, '--node', defaultNodeVersion);
  if (hint === undefined || upgradeHint === undefined) return [];
  const outdated = (where: string, verb: string, version: string | undefined): DoctorFinding[] => {
    if (version === undefined || isKnownPatchedNode(version)) return [];
    const what = `${verb} on ${describeUnpatchedNode(version)}; this Quorate installs ${defaultNodeVersion}`;
    return [doctorAdvisoryFinding('node-outdated', where, what, hint)];
  };
  const { members = [], hostUpkeep } = ifReadable(health.cluster)?.report ?? {};
  const ofMembers = members.flatMap(({ name, quorateVersion, nodeVersion }) => {
    // Upkeep's Node.js is checked only with etcd. With the included store, upkeep runs from the member's release.
    if (health.plan.cluster.engine === 'etcd')
      return outdated(name, 'its hourly upkeep last ran', hostUpkeep?.nodeVersions?.[name]);
    if (quorateVersion === undefined || nodeVersion !== undefined) return outdated(name, 'it runs', nodeVersion);
    const what = `its Quorate ${quorateVersion} does not report its version of Node.js`;
    return [doctorInfoFinding('node-unknown', name, what, upgradeHint)];
  });
  return [...ofMembers, ...outdated('the portal', 'it runs', health.services.portal?.nodeVersion)];
}
