import { join } from 'node:path';
import { readCertificate } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { updateBundles } from '../../artifacts/bundles.js';
import { needsCaImport } from '../../artifacts/missing-ca.js';
import { certificatesInUse, isDueForRenewal } from '../../certificates/in-use.js';
import { WizardError } from '../../errors.js';
import type { Member } from '../../plan/plan.js';
import { deliverChanges } from '../../rollout/deliver.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { tlsHandshake } from '../../store/handshake.js';
import { outdatedControlPlaneHosts } from '../../workspace/control-plane.js';
import { memberFiles, memberFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { openWorkspace, type Workspace } from '../../workspace/workspace.js';
import { deliverToControlPlane } from '../control-plane.js';
import { renewKubeadmCertificates } from '../kubeadm-certificates.js';
import type { UpkeepJob, UpkeepTask } from './task.js';

/** Uploads certificates and revocation lists to the hosts that lack them, and reports members that do not use theirs. */
export const deliverCertificates: UpkeepTask = async (job) => {
  const workspace = openWorkspace(job.context, job.plan);
  const { plan, dir, runtime } = workspace;
  await withLock(dir, { command: 'upkeep', signal: workspace.signal }, async () => {
    await updateBundles(plan, dir);
    await updateOtherHosts(job, workspace);
  });
  const pending = (await runtime.driver.pendingChanges(dir))
    .filter(({ scope }) => scope === 'certificates')
    .map(({ member }) => member);
  if (pending.length > 0) {
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    if (uploads.length > 0)
      job.did(`uploaded certificates to the hosts of ${uploads.map(({ member }) => member).join(', ')}`);
  }
  if (await runtime.driver.isManaged(dir)) return checkReachable(job, workspace);
  const foreign = await runtime.driver.foreignMembers(dir);
  const outdated = await Promise.all(
    plan.members
      .filter(({ name }) => !foreign.includes(name))
      .map(async (member) => ((await isOutdated(job, member)) ? [member] : [])),
  );
  for (const member of outdated.flat()) job.failed(notCopied(job, member));
};

/** Detects a broken SSH login before a renewal depends on it. */
async function checkReachable({ failed }: UpkeepJob, workspace: Workspace): Promise<void> {
  const driver = await workspace.runtime.driver.openRollout(workspace, {
    members: workspace.plan.members,
    scopes: new Set(),
  });
  const hint = 'renewed certificates and revocations would not reach it';
  for (const { failure } of await driver.inspect())
    if (failure !== undefined) failed(new WizardError('host-failed', failure.message, { hint }));
}

/** Renews and uploads certificates on hosts that Quorate did not set up, and reports those that are still due. */
async function updateOtherHosts({ did, failed }: UpkeepJob, workspace: Workspace): Promise<void> {
  const { plan, dir, runtime, signal, now } = workspace;
  const hosts = await outdatedControlPlaneHosts(plan, dir);
  if (hosts.length > 0) {
    const { updated, withNewCa, failures } = await deliverToControlPlane(workspace, plan, hosts);
    if (updated.length > 0) did(`uploaded the API server's certificate to ${updated.join(', ')}`);
    if (withNewCa.length > 0) did(`the API servers of ${withNewCa.join(', ')} need a restart to read the new CA`);
    failures.forEach(failed);
  }
  const due = (await certificatesInUse(plan, dir, signal)).filter((each) => isDueForRenewal(each, now()));
  const canRenew = runtime.layout.kubeadmPki !== undefined && !(await needsCaImport(plan, dir));
  for (const member of new Set(due.flatMap(({ member }) => (canRenew && member) || [])))
    await renewKubeadmCertificates(workspace, member, plan.pki.certDays).then(
      () => did(`renewed the certificates on the host of ${member.name}`),
      (error: unknown) => (signal.aborted ? Promise.reject(error) : failed(error)),
    );
  for (const { name, where, certificate, hint } of due.filter(({ member }) => !(canRenew && member))) {
    const what = `the certificate of ${name} (${where}) expires ${certificate?.notAfter.toISOString()}`;
    failed(new WizardError('key-elsewhere', what, { hint }));
  }
}

/** Whether a member serves a different certificate than the one in DIR. Other tasks report unreachable members. */
async function isOutdated({ context }: UpkeepJob, { name, host, clientPort }: Member): Promise<boolean> {
  const { dir, signal } = context;
  const filed = await readCertificate(join(dir, memberFolder(name), memberFiles.serverCertificate));
  const { chain } = await tlsHandshake({ endpoint: { host, port: clientPort }, signal });
  const [served] = chain;
  return served !== undefined && served.toString() !== filed.pem;
}

function notCopied({ context: { dir }, plan }: UpkeepJob, member: Member): WizardError {
  const { name } = member;
  const hint = runtimeFor(plan).texts.deliver(dir, ` --dir ${quoteShellIfNeeded(dir)}`, member);
  return new WizardError('plan-differs', `${name} does not use its renewed certificate yet`, { name, hint });
}
