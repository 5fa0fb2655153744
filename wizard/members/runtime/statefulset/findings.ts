// Compares the objects in Kubernetes with the plan. Pure.

import { defaultKubernetes } from '../../../plan/kubernetes-schema.ts';
import { type Member, type Plan, quorumSize } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { valueAt } from '../../../util/input.ts';
import { manualPath } from '../../../version.ts';
import { kubectlCommand } from '../kubectl/kubectl.ts';

const newClusterHint =
  'restore a snapshot; or, for a new and empty cluster, remove joins: true from the plan and apply it';

/** Converts a size to bytes for comparison, because Kubernetes normalizes sizes: 1024Mi becomes 1Gi. */
function bytesOf(size: string): number {
  const [, count, unit = '', binary] = /^(\d+)([MGTP])(i?)$/.exec(size) ?? [];
  return Number(count) * (binary ? 1024 : 1000) ** ('MGTP'.indexOf(unit) + 2);
}

/**
 * Returns warnings about volumes that would make applying the manifests fail.
 * @param objects - The StatefulSet and the volume claims that exist.
 */
export function volumeWarnings(plan: Plan, objects: readonly unknown[]): readonly string[] {
  const { cluster, members } = plan;
  if (objects.length === 0 && members.some(({ joins }) => joins))
    return [
      `the members have no volumes, and new pods would fail to join a cluster that does not exist: ${newClusterHint}`,
    ];
  const set = objects.find((each) => valueAt(each, 'kind') === 'StatefulSet');
  const claim = valueAt(set, 'spec', 'volumeClaimTemplates', 0, 'spec');
  if (claim === undefined) return [];
  const { storage = defaultKubernetes.storage, storageClass } = cluster.kubernetes ?? {};
  const isResized = bytesOf(storage) !== bytesOf(String(valueAt(claim, 'resources', 'requests', 'storage')));
  if (!isResized && storageClass === valueAt(claim, 'storageClassName')) return [];
  const orphan = `${kubectlCommand(plan)} delete statefulset/${cluster.name} --cascade=orphan`;
  return [
    `Kubernetes rejects a change of ${isResized ? 'storage' : 'storageClass'} in a StatefulSet. Before applying it, run ${orphan}; the pods keep running. For existing volumes, see ${manualPath('how-to/statefulset')}`,
  ];
}

function describePod(pod: unknown): string | undefined {
  if (pod === undefined) return undefined;
  const state = valueAt(pod, 'status', 'containerStatuses', 0, 'state');
  if (valueAt(state, 'running') !== undefined) return undefined;
  const reason =
    valueAt(state, 'waiting', 'reason') ?? valueAt(state, 'terminated', 'reason') ?? valueAt(pod, 'status', 'phase');
  return `its pod is not running: ${escapeInvisible(String(reason))}`;
}

/** Returns a fault for each unresponsive member whose pod exists but is not running. */
export function podFaults(plan: Plan, silent: readonly Member[], pods: readonly unknown[]) {
  const { members } = plan;
  const remedy = (name: string): string => {
    if (members.length - silent.length >= quorumSize(members.length))
      return `if its volume was lost: ${command('member replace', name)}`;
    const cannotBootstrap = silent.length === members.length && members.some(({ joins }) => joins);
    return `if the volumes were lost: ${cannotBootstrap ? newClusterHint : command('snapshot restore FILE')}`;
  };
  return silent.flatMap(({ name }) => {
    const why = describePod(pods.find((pod) => valueAt(pod, 'metadata', 'name') === name));
    return why === undefined
      ? []
      : [{ name, why, next: `${kubectlCommand(plan)} describe pod/${name}; ${remedy(name)}` }];
  });
}
