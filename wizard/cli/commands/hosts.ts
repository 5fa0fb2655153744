import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { changeTimeOf, listFolder } from '#pki';
import { command } from '../../errors/hints.js';
import type { Plan } from '../../plan/plan.js';
import type { PendingChange } from '../../runtime/runtime.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import {
  type ControlPlaneCopy,
  controlPlaneCopies,
  currentControlPlaneCopy,
  manualCopyHost,
  outdatedControlPlaneHosts,
} from '../../workspace/control-plane.js';
import { manifestFolder } from '../../workspace/layout.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { Context } from './command.js';
import { uploadToControlPlane } from './control-plane.js';

const membersWith = (pending: readonly PendingChange[], wanted: PendingChange['scope']): readonly string[] =>
  pending.filter(({ scope }) => scope === wanted).map(({ member }) => member);

/** After a command that changed DIR: uploads certificates and revocation lists, if that is confirmed, and lists what stays pending. */
export async function uploadCertificates(context: Context, plan: Plan): Promise<void> {
  const workspace = openWorkspace(context, plan);
  const names = membersWith(await workspace.runtime.driver.pendingChanges(context.dir), 'certificates');
  if (names.length > 0 && (await workspace.runtime.driver.confirmChange(workspace, names))) {
    const { deliverChanges } = await import('../../rollout/deliver.js');
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    context.terminal.endProgress();
    if (uploads.length > 0)
      context.terminal.done(`uploaded certificates to ${uploads.map(({ member }) => member).join(', ')}`);
  }
  await printPendingHostChanges(context, plan);
}

interface BundleState {
  readonly apiServer: ControlPlaneCopy | undefined;
  readonly manifests: string;
}

export async function readBundleState(dir: string): Promise<BundleState> {
  const folder = join(dir, manifestFolder);
  const manifests = await Promise.all((await listFolder(folder)).map((name) => changeTimeOf(join(folder, name))));
  return { apiServer: await currentControlPlaneCopy(dir), manifests: manifests.join() };
}

/** After a command that changed DIR: uploads the API server's files if they have changed, or says how to deliver them and the manifests. */
export async function deliverBundles(context: Context, plan: Plan, before: BundleState): Promise<void> {
  const { terminal, dir } = context;
  const after = await readBundleState(dir);
  const deliver = runtimeFor(plan).texts.deliver(dir);
  if (after.manifests !== before.manifests && before.manifests !== '')
    terminal.sayOnce(`to install the changed files: ${deliver}`);
  if (before.apiServer === undefined || isDeepStrictEqual(after.apiServer, before.apiServer)) return;
  if (plan.controlPlane !== undefined)
    return uploadToControlPlane(context, plan, await outdatedControlPlaneHosts(plan, dir));
  if ((await controlPlaneCopies.read(dir))?.[manualCopyHost]?.serial !== after.apiServer?.serial)
    terminal.warn(`the API server has a new certificate: ${command('kubeadm')} says how to copy it`);
}

export async function printPendingHostChanges({ terminal, dir }: Context, plan: Plan): Promise<void> {
  const pending = await runtimeFor(plan).driver.pendingChanges(dir);
  const [certificates, settings] = [membersWith(pending, 'certificates'), membersWith(pending, 'settings')];
  if (certificates.length > 0)
    terminal.warn(
      `${certificates.join(', ')}: changed certificates or revocations are not on the hosts yet: ${command('deploy --certificates')}`,
    );
  if (settings.length > 0) terminal.sayOnce(`${settings.join(', ')}: changed settings wait for ${command('deploy')}`);
}
