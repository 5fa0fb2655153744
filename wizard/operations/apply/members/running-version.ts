// Compares the version that a member reports with the one that it is meant to run.

import coerce from 'semver/functions/coerce.js';
import type { RespondingMember } from '../../../members/client/survey.ts';
import { quorateVersions } from '../../../members/client/versions.ts';
import {
  checkUpgrade,
  findRejectedSettings,
  manualPreparations,
  minorOf,
  preparationsFor,
} from '../../../members/engine/etcd-upgrades.ts';
import { imageVersion } from '../../../members/runtime/host-layout.ts';
import { podImage } from '../../../members/runtime/planned-release.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { effectiveSettings, type Plan, plannedEtcdVersion } from '../../../plan/plan.ts';
import { version } from '../../../version.ts';
import { type Change, manualChange, refusedChange } from '../../edits/change.ts';

/**
 * Returns the etcd version that members should run. Undefined if hosts keep whichever etcd they have, or if the image's
 * tag is not an etcd version.
 */
export function wantedEtcdVersion(plan: Plan): string | undefined {
  const { engine, run } = plan.cluster;
  if (engine !== 'etcd' || (run !== 'static-pod' && run !== 'statefulset')) return plannedEtcdVersion(plan);
  const tagged = imageVersion(podImage(plan, 'quorate'));
  return tagged.startsWith('3.') ? tagged : undefined;
}

export function compareEtcdVersion(plan: Plan, running: string): string | undefined {
  const wanted = wantedEtcdVersion(plan);
  return wanted === undefined || wanted === running ? undefined : `runs ${running}, the plan has ${wanted}`;
}

/** Lists what the user has to do before the first member gets the plan's version of etcd, or why it can't get it. */
export function listManualPreparations(plan: Plan, running: readonly string[]): Change[] {
  const to = wantedEtcdVersion(plan);
  if (to === undefined) return [];
  const [rejected] = plan.members.flatMap((member) => findRejectedSettings(effectiveSettings(plan, member), to));
  if (rejected !== undefined) return [refusedChange('settings', rejected.what, rejected.hint ?? '')];
  const changes = running.map((from) => ({ from, to, running }));
  const subject = `etcd ${to}`;
  const [refusal] = changes.flatMap((each) =>
    preparationsFor(each).includes('enable-downgrade') ? [] : checkUpgrade(each),
  );
  if (refusal !== undefined) return [manualChange('member', subject, refusal.what, refusal.hint ?? '')];
  if (running.some((version) => minorOf(version) === minorOf(to))) return [];
  const steps = [...new Set(changes.flatMap(manualPreparations))];
  return steps.map((step, at) =>
    manualChange('member', subject, `step ${at + 1} of ${steps.length} before the first restart`, step),
  );
}

/**
 * Describes how the member's version differs from the wanted version, or returns undefined if it needs no update. A
 * member that runs a newer Quorate than this machine needs none.
 */
export async function compareRunningVersion(
  { plan, dir, signal }: Workspace,
  { member, status }: RespondingMember,
): Promise<string | undefined> {
  if (plan.cluster.engine === 'etcd') return compareEtcdVersion(plan, status.version);
  if (plan.cluster.run !== 'systemd' && plan.cluster.image !== undefined) return undefined;
  const running = (await quorateVersions({ ...plan, members: [member] }, dir, signal)).get(member.name)?.quorate;
  return coerce(running)?.compare(version()) === -1 ? `runs ${running}, this Quorate is ${version()}` : undefined;
}
