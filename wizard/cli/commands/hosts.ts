import type { Plan } from '../../plan/plan.js';
import type { PendingChange } from '../../runtime/runtime.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { Context } from './command.js';

const membersWith = (pending: readonly PendingChange[], wanted: PendingChange['scope']): readonly string[] =>
  pending.filter(({ scope }) => scope === wanted).map(({ member }) => member);

/** After a command that changed DIR: uploads certificates and revocation lists, if that is confirmed, and lists what stays pending. */
export async function uploadCertificates(context: Context, plan: Plan): Promise<void> {
  const workspace = openWorkspace(context, plan);
  const names = membersWith(await workspace.runtime.pendingChanges(context.dir), 'certificates');
  if (names.length > 0 && (await workspace.runtime.confirmChange(workspace, names))) {
    const { deliverChanges } = await import('../../rollout/deliver.js');
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    context.terminal.endProgress();
    if (uploads.length > 0) context.say(`uploaded certificates to ${uploads.map(({ member }) => member).join(', ')}`);
  }
  await sayPendingOnHosts(context, plan);
}

export async function sayPendingOnHosts({ terminal, dir, flag }: Context, plan: Plan): Promise<void> {
  const pending = await runtimeFor(plan).pendingChanges(dir);
  const [certificates, settings] = [membersWith(pending, 'certificates'), membersWith(pending, 'settings')];
  if (certificates.length > 0)
    terminal.warn(
      `${certificates.join(', ')}: changed certificates or revocations are not on the hosts yet: quorate deploy --certificates${flag}`,
    );
  if (settings.length > 0) terminal.sayOnce(`${settings.join(', ')}: changed settings wait for quorate deploy${flag}`);
}
