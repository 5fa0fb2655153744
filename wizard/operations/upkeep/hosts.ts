import { join } from 'node:path';
import { readCertificate } from '#pki';
import { shellArgument } from '#templates';
import { outstandingSteps } from '../../apply/apply.js';
import { exitCodes, WizardError } from '../../errors.js';
import type { Member } from '../../plan/plan.js';
import { awaitingDeploy } from '../../runtime/hosts/deployed.js';
import { tlsHandshake } from '../../store/handshake.js';
import { memberFiles, memberFolder, memberTree } from '../../workspace/layout.js';
import type { Job, Task } from './task.js';

/** Brings renewed files to hosts that `quorate deploy` has set up, and reports members elsewhere that lack theirs. */
export const bringToHosts: Task = async (job) => {
  const { context, plan } = job;
  if (plan.cluster.run === 'local') return;
  const awaiting = await awaitingDeploy(plan, context.dir);
  if (awaiting.length > 0) await deploy(job, awaiting);
  const others = plan.members.filter((member) => !awaiting.includes(member));
  const outdated = await Promise.all(others.map(async (member) => ((await isOutdated(job, member)) ? [member] : [])));
  for (const member of outdated.flat()) job.failed(notCopied(job, member));
};

async function deploy({ context, plan, did }: Job, members: readonly Member[]): Promise<void> {
  const { dir, now, run } = context;
  // `quorate deploy` also applies the plan, which somebody may be editing.
  if ((await outstandingSteps(plan, dir, now())).length > 0) {
    const hint = 'quorate plan shows the changes, and quorate deploy brings them to the hosts';
    throw new WizardError('plan-differs', 'hosts need renewed files, but the plan has changes', { hint });
  }
  const names = members.map(({ name }) => name);
  const code = await run(['deploy', '--yes', '--keep-access', ...names]);
  if (code !== exitCodes.done)
    throw new WizardError('unhealthy', `quorate deploy failed with exit code ${code}`, { hint: 'quorate deploy' });
  did(`brought renewed files to the hosts of ${names.join(', ')}`);
}

/** Whether a member presents another certificate than the one in DIR. Whether it can be reached is for other tasks. */
async function isOutdated({ context }: Job, { name, host, clientPort }: Member): Promise<boolean> {
  const { dir, signal } = context;
  const filed = await readCertificate(join(dir, memberFolder(name), memberFiles.serverCertificate));
  const { chain } = await tlsHandshake({ endpoint: { host, port: clientPort }, signal });
  const [served] = chain;
  return served !== undefined && served.toString() !== filed.pem;
}

function notCopied({ context, plan }: Job, { name, host }: Member): WizardError {
  const tree = shellArgument(join(context.dir, memberTree(name)));
  const hint = plan.cluster.run === 'systemd' ? `quorate deploy ${name}` : `copy ${tree} to ${host}`;
  return new WizardError('plan-differs', `${name} does not use its renewed certificate yet`, { name, hint });
}
