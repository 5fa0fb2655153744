import { join } from 'node:path';
import { readCertificate } from '#pki';
import { shellArgument } from '#templates';
import { WizardError } from '../../errors.js';
import type { Member } from '../../plan/plan.js';
import { deliverChanges } from '../../rollout/deliver.js';
import { tlsHandshake } from '../../store/handshake.js';
import { memberFiles, memberFolder, memberTree } from '../../workspace/layout.js';
import { openWorkspace } from '../../workspace/workspace.js';
import type { Job, Task } from './task.js';

/** Uploads certificates and revocation lists to the hosts that lack them, and reports members that do not use theirs. */
export const deliverCertificates: Task = async (job) => {
  const workspace = openWorkspace(job.context, job.plan);
  const { plan, dir, runtime } = workspace;
  const pending = (await runtime.pendingChanges(dir))
    .filter(({ scope }) => scope === 'certificates')
    .map(({ member }) => member);
  if (pending.length > 0) {
    const uploads =
      (await deliverChanges(workspace, ['certificates']))?.phases.flat().filter(({ kind }) => kind === 'upload') ?? [];
    if (uploads.length > 0)
      job.did(`uploaded certificates to the hosts of ${uploads.map(({ member }) => member).join(', ')}`);
  }
  if (await runtime.isManaged(dir)) return;
  const outdated = await Promise.all(
    plan.members.map(async (member) => ((await isOutdated(job, member)) ? [member] : [])),
  );
  for (const member of outdated.flat()) job.failed(notCopied(job, member));
};

/** Whether a member presents another certificate than the one in DIR. Whether it can be reached is for other tasks. */
async function isOutdated({ context }: Job, { name, host, clientPort }: Member): Promise<boolean> {
  const { dir, signal } = context;
  const filed = await readCertificate(join(dir, memberFolder(name), memberFiles.serverCertificate));
  const { chain } = await tlsHandshake({ endpoint: { host, port: clientPort }, signal });
  const [served] = chain;
  return served !== undefined && served.toString() !== filed.pem;
}

function notCopied({ context }: Job, { name, host }: Member): WizardError {
  const tree = shellArgument(join(context.dir, memberTree(name)));
  const hint = `quorate deploy ${name}, or copy ${tree} to ${host}`;
  return new WizardError('plan-differs', `${name} does not use its renewed certificate yet`, { name, hint });
}
