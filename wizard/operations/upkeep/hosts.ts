import { updateBundles } from '../../artifacts/bundles.ts';
import { type InventoryEntry, needsRenewal } from '../../certificates/due.ts';
import { collectInventory } from '../../certificates/inventory/inventory.ts';
import { servedName } from '../../certificates/inventory/served.ts';
import { outdatedControlPlaneHosts } from '../../dir/control-plane.ts';
import { withLock } from '../../dir/lock.ts';
import { deliverChanges } from '../../members/rollout/deliver.ts';
import { pendingUploads } from '../../members/runtime/runtime.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import { kubeadmOf, type Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { deliverToControlPlane } from '../kubernetes/control-plane.ts';
import { renewKubeadmCertificates } from '../kubernetes/kubeadm-certificates.ts';
import { reportExpiry } from './expiry.ts';
import type { UpkeepJob, UpkeepTask } from './task.ts';

/**
 * Uploads certificates and revocation lists to the hosts that lack them, and reports members that do not use their
 * renewed certificates.
 */
export const deliverCertificates: UpkeepTask = async (job) => {
  const { workspace } = job;
  const { plan, dir, dirState, runtime } = workspace;
  await withLock(dir, { command: 'upkeep', signal: workspace.signal }, async () => {
    await updateBundles(plan, dirState);
    await updateControlPlane(job);
  });
  const pending = (await pendingUploads(workspace))
    .filter(({ scope }) => scope === 'certificates')
    .map(({ member }) => member);
  if (pending.length > 0) {
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    if (uploads.length > 0)
      job.did(`uploaded certificates to the hosts of ${uploads.map(({ member }) => member).join(', ')}`);
  }
  if ((await runtime.driver.manager(dirState)) !== 'user') await checkReachable(job);
  await checkCertificatesInUse(job);
};

/** Detects a broken SSH login before a renewal depends on it. */
async function checkReachable({ workspace, failed }: UpkeepJob): Promise<void> {
  const driver = await openRollout(workspace, {
    members: workspace.plan.members,
    scopes: new Set(),
  });
  const hint = 'renewed certificates and revocations would not reach it';
  for (const { failure } of await driver.inspect())
    if (failure !== undefined) failed(new WizardError('host-failed', failure.message, { hint }));
}

async function updateControlPlane({ workspace, did, failed }: UpkeepJob): Promise<void> {
  const { plan, dirState } = workspace;
  const hosts = await outdatedControlPlaneHosts(plan, dirState);
  if (hosts.length === 0) return;
  const { updated, withNewCa, failures } = await deliverToControlPlane(workspace, hosts);
  if (updated.length > 0) did(`uploaded the API server's certificate to ${updated.join(', ')}`);
  if (withNewCa.length > 0) did(`the API servers of ${withNewCa.join(', ')} need a restart to read the new CA`);
  failures.forEach(failed);
}

/** Renews kubeadm's certificates, and reports the other certificates outside DIR that are due. */
async function checkCertificatesInUse(job: UpkeepJob): Promise<void> {
  const { workspace } = job;
  const { plan, dir, dirState, runtime, signal } = workspace;
  const inventory = await collectInventory(workspace, { only: 'live', mayAsk: true });
  const inUse = inventory.filter(({ kind }) => ['served', 'kubeadm', 'control-plane', 'device'].includes(kind));
  const renewable =
    kubeadmOf(plan) === undefined ? [] : inUse.filter((each) => needsRenewal(each) && each.renewedBy === 'upkeep');
  const renewed = new Set<Member | undefined>();
  for (const member of new Set(renewable.flatMap((each) => each.member ?? []))) {
    try {
      await withLock(dir, { command: 'upkeep', signal }, () =>
        renewKubeadmCertificates(workspace, member, plan.pki.certDays),
      );
      renewed.add(member);
      job.did(`renewed the certificates on the host of ${member.name}`);
    } catch (error) {
      signal.throwIfAborted();
      job.failed(error);
    }
  }
  reportExpiry(
    job,
    inUse.filter(({ member }) => !renewed.has(member)),
  );
  if ((await runtime.driver.manager(dirState)) === 'user') reportUndelivered(job, inUse);
}

/**
 * Reports members that still serve an old certificate when the user delivers the files. It does so at once, long before
 * the served certificate is due.
 */
function reportUndelivered({ workspace, failed }: UpkeepJob, inUse: readonly InventoryEntry[]): void {
  for (const { name } of workspace.plan.members) {
    const served = inUse.find((each) => each.name === servedName(`${name}/server`));
    if (served?.certificate !== undefined)
      failed(
        new WizardError('plan-differs', `${name} does not use its renewed certificate yet`, {
          name,
          hint: served.next,
        }),
      );
  }
}
