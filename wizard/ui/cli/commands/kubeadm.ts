import { kubeadmVersions } from '#templates';
import { reportDifference } from '../../../access/difference.ts';
import { controlPlaneCopies, manualCopyHost, recordControlPlaneCopy } from '../../../dir/control-plane.ts';
import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../../members/workspace.ts';
import { copyToControlPlaneHint, uploadToControlPlane } from '../../../operations/kubernetes/bundles.ts';
import { addControlPlane } from '../../../operations/kubernetes/control-plane.ts';
import { apiServerUser } from '../../../plan/applications.ts';
import { kubeadmOf } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { readPlan } from './plan-file.ts';

export async function kubeadmCommand(
  context: Context,
  { apiVersion = kubeadmVersions[0] }: Options<'kubeadm'>,
): Promise<CommandResult> {
  const { terminal, dir, dirState } = context;
  const version = kubeadmVersions.find((each) => each === apiVersion);
  if (version === undefined)
    throw usageError(`no --api-version ${String(apiVersion)}`, `use ${kubeadmVersions.join(' or ')}`);
  if (kubeadmOf(await readPlan(context)) !== undefined)
    throw usageError(
      'kubeadm runs this etcd, so its API servers have their certificates',
      `${command('user add', apiServerUser, '--role', 'root')} keeps their access when auth is enabled`,
    );
  const isFirst = (await controlPlaneCopies.read(dirState)) === undefined;
  const { plan, access, files, configuration } = await addControlPlane(context, version);
  const {
    after: { unreachable, isRunning },
    steps,
    difference,
  } = access;
  const store = unreachable === undefined ? 'done' : 'not reached';
  if (plan.controlPlane === undefined) await recordControlPlaneCopy(dirState, manualCopyHost);
  else await uploadToControlPlane(openWorkspace(context, plan), plan.controlPlane.hosts);
  return {
    json: () => ({ user: apiServerUser, store, files, configuration, difference }),
    text() {
      const remedy = isRunning ? `find the cause with ${command('doctor')}` : 'start the cluster';
      const missing = `${apiServerUser} is not in the store yet: ${remedy}, then run this again`;
      for (const line of unreachable === undefined ? steps : [`${missing} (${unreachable})`]) terminal.say(line);
      reportDifference(terminal, difference);
      terminal.bytes(configuration);
      for (const line of runtimeFor(plan).texts.reachability) terminal.say(line);
      // The order matters: kubeadm rejects an unreachable etcd.
      terminal.say(`next, when ${command('status')} says healthy, and this configuration is in kubeadm.yaml:`);
      if (plan.controlPlane === undefined) terminal.sayCommands(`  ${copyToControlPlaneHint(plan, dir)}`);
      const which = isFirst ? 'the first control plane node' : 'unless the control plane runs already';
      terminal.sayCommands(`  kubeadm init --upload-certs --config kubeadm.yaml    # on HOST, ${which}`);
    },
  };
}
