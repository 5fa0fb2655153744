import { WizardError } from '../util/errors/errors.ts';
import { errorFinding, type PlanFinding, unusedFieldFinding } from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import { quoteValue } from '../util/format.ts';
import { podMember } from './kubernetes-schema.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import type { Plan } from './plan.ts';

/** The name of a Service. Kubernetes appends a hash of 10 characters to it in a label, which has at most 63. */
const statefulSetName = /^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$/;

/**
 * Checks that the members are the StatefulSet's pods. They share one template, so they can't have settings of their
 * own.
 */
function statefulSetMembers({ run, clusterName, namespace, members, memberCount }: PlanParts): PlanFinding[] {
  if (run !== 'statefulset' || clusterName === undefined || namespace === undefined) return [];
  if (!statefulSetName.test(clusterName)) {
    const hint = 'use at most 52 characters of a-z, 0-9 and -, beginning with a letter';
    return [
      errorFinding(['cluster', 'name'], `${quoteValue(clusterName)} is not a valid name for a StatefulSet`, hint),
    ];
  }
  const pods = Array.from({ length: memberCount }, (_, ordinal) => podMember(clusterName, namespace, ordinal));
  const [first] = members;
  return members.flatMap(({ path, value }) => {
    if (!pods.some(({ name, host }) => name === value.name && host === value.host)) {
      const free =
        pods.find(({ name }) => name === value.name) ??
        pods.find(({ name }) => members.every((each) => each.value.name !== name));
      const hint = `pods are numbered from 0 without gaps: use { name: ${free?.name}, host: ${free?.host} }`;
      return [errorFinding(path, `${value.name} at ${value.host} is not a pod of the StatefulSet`, hint)];
    }
    const own = [
      ...(['peerHost', 'listen', 'dataDir', 'settings'] as const).filter((field) => value[field] !== undefined),
      ...(['clientPort', 'peerPort'] as const).filter((field) => value[field] !== first?.value[field]),
    ];
    return own.map((field) =>
      errorFinding([...path, field], "the pods of a StatefulSet can't differ in this", 'remove it'),
    );
  });
}

const runModesOf = {
  kubernetes: ['statefulset'],
  kubeadm: ['external'],
  filesOnly: ['systemd', 'static-pod'],
  image: ['static-pod', 'statefulset'],
  pod: ['static-pod', 'statefulset'],
  systemd: ['systemd'],
  etcdVersion: ['local', 'systemd', 'static-pod', 'statefulset'],
  etcdPath: ['local', 'systemd'],
  settings: ['local', 'systemd', 'static-pod', 'statefulset'],
} as const;

const unusedFields: PlanCheck = ({ run, clusterFields }) =>
  Object.entries<readonly string[]>(runModesOf)
    .filter(([field, modes]) => run !== undefined && clusterFields.includes(field) && !modes.includes(run))
    .map(([field, modes]) =>
      unusedFieldFinding(['cluster', field], `with run: ${run}, only with run: ${modes.join(' or ')}`),
    );

export const kubernetesChecks: readonly PlanCheck[] = [statefulSetMembers, unusedFields];

/**
 * Refuses to remove any pod but the last, because a StatefulSet scales down from its highest ordinal.
 * @throws {@link WizardError} `plan-refused`
 */
export function requireRemovablePod({ cluster, members }: Plan, name: string): void {
  const last = `${cluster.name}-${members.length - 1}`;
  if (cluster.run !== 'statefulset' || name === last || !members.some((each) => each.name === name)) return;
  throw new WizardError('plan-refused', `a StatefulSet can only remove its last pod, ${last}`, {
    hint: `${command('member remove', last)} shrinks the cluster; ${command('member replace', name)} gives ${name} a new volume`,
  });
}
