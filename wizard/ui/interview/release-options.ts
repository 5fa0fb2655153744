// What `--etcd` and `--node` of `quorate init` mean for a complete plan, such as the one from `--answers`.

import { existsSync } from 'node:fs';
import { localEtcdPathFor } from '../../members/engine/etcd-tools.ts';
import { isVersion } from '../../members/packaging/downloads.ts';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import { parsePlan } from '../../plan/parse.ts';
import { isFilesOnly, type Plan } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';
import { quoteValue } from '../../util/format.ts';

export const unusedNodeError = (): WizardError =>
  usageError(
    '--node has no effect: members on this machine use the node that it has',
    'omit --node; to use another node, put its folder first in PATH',
  );

export const etcdFileForPodsError = (): WizardError =>
  usageError('pods get etcd from an image', 'name a version with --etcd, or set cluster.image');

interface GivenRelease extends ReleaseOptions {
  readonly installers?: boolean | undefined;
}

/** Whether a program that the options name reaches the hosts: over SSH, or in installers. */
const deliversPrograms = (plan: Plan, { installers }: GivenRelease): boolean =>
  ['systemd', 'static-pod'].includes(plan.cluster.run) && (!isFilesOnly(plan) || installers === true);

const noProgramsError = (plan: Plan, option: string): WizardError =>
  isFilesOnly(plan)
    ? usageError(`${option} has no effect: with cluster.filesOnly, init installs no programs`, 'add --installers')
    : usageError(`${option} has no effect with run: ${plan.cluster.run}`, 'omit it');

/** Returns the field of `cluster` that has to record `--etcd`. Empty if the release is installed on the hosts instead. */
function etcdField(plan: Plan, etcd: string, given: GivenRelease): Readonly<Record<string, string>> {
  const { engine, run, etcdPath } = plan.cluster;
  if (engine !== 'etcd') throw usageError('--etcd needs engine: etcd in the plan', 'omit it, or add --set engine=etcd');
  if (!isVersion(etcd) && !existsSync(etcd)) throw usageError(`${quoteValue(etcd)} does not exist`);
  if (run === 'local') return { etcdPath: localEtcdPathFor(etcd) };
  if (run === 'external') throw noProgramsError(plan, '--etcd');
  if (etcdPath !== undefined)
    throw usageError('--etcd installs an etcd, and cluster.etcdPath names one that the hosts have', 'omit one of them');
  if (run === 'systemd' && deliversPrograms(plan, given)) return {};
  if (isVersion(etcd)) return { etcdVersion: etcd.replace(/^v/, '') };
  throw run === 'systemd' ? noProgramsError(plan, '--etcd FILE') : etcdFileForPodsError();
}

/**
 * Returns the plan with what it has to record of these options, and the options that remain for the installation.
 * @throws {@link WizardError} `usage` if an option would have no effect, or contradicts the plan.
 */
export function applyReleaseOptions(plan: Plan, given: GivenRelease): { plan: Plan; release: ReleaseOptions } {
  const { etcd, node } = given;
  const isLocal = plan.cluster.run === 'local';
  if (node !== undefined && !deliversPrograms(plan, given))
    throw isLocal ? unusedNodeError() : noProgramsError(plan, '--node');
  const fields = etcd === undefined ? {} : etcdField(plan, etcd, given);
  const [[name, value] = []] = Object.entries(fields);
  if (name === undefined) return { plan, release: { etcd, node } };
  const planned = name === 'etcdPath' ? plan.cluster.etcdPath : plan.cluster.etcdVersion;
  if (planned !== undefined && planned !== value)
    throw usageError(`--etcd contradicts cluster.${name}, which is ${planned}`, 'omit one of them');
  const edited = parsePlan({ ...plan, cluster: { ...plan.cluster, ...fields } }, 'the options').plan;
  return { plan: edited, release: { etcd: isLocal ? etcd : undefined, node } };
}
