import { kubeadmVersions, shellArgument } from '#templates';
import { addControlPlane, hostFolder } from '../../operations/users/control-plane.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { apiServer } from '../../store/client.js';
import { usage } from '../../usage.js';
import { jobOf } from './apply.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { checkPlanIsThere } from './plan-file.js';

/** `quorate kubeadm` */
export async function kubeadm(context: Context, { apiVersion = kubeadmVersions[0], json }: Options): Promise<void> {
  const { terminal, flag } = context;
  const version = kubeadmVersions.find((each) => each === apiVersion);
  if (version === undefined)
    throw usage(`no --api-version ${String(apiVersion)}`, `use ${kubeadmVersions.join(' or ')}`);
  await checkPlanIsThere(context);
  const { plan, store, folder, files, configuration } = await addControlPlane(jobOf(context), version);
  if (json === true)
    return terminal.json({ user: apiServer, store: store.reached ? 'done' : 'not reached', files, configuration });
  const missing = `${apiServer} is not in the store yet: start the cluster, then run this again`;
  for (const line of store.reached ? store.done : [`${missing} (${store.reason})`]) terminal.say(line);
  terminal.bytes(configuration);
  for (const line of runtimeFor(plan).texts.reachability) terminal.say(line);
  // In this order: kubeadm refuses a store that does not answer.
  const healthy = `quorate status${flag} says healthy`;
  terminal.say(`next, when ${healthy}, and this configuration is in kubeadm.yaml:`);
  const unpack = `'mkdir -p ${hostFolder} && tar -xC ${hostFolder} --no-same-owner'`;
  terminal.say(`  tar -cC ${shellArgument(folder)} . | ssh root@HOST ${unpack}`);
  terminal.say('  kubeadm init --upload-certs --config kubeadm.yaml    # on HOST, the first of the control plane');
}
