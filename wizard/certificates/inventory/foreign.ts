// Certificates on hosts that Quorate did not set up: members that another tool runs, and Kubernetes API servers.

import { parseCertificate } from '#pki';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { controlPlaneCopiesInUse, manualCopyHost } from '../../dir/control-plane.ts';
import { openRootShell, type RootShell, readHostFiles } from '../../members/runtime/ssh/root-shell.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kubeadmOf, type Member } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { type Observation, parseValidity } from '../due.ts';
import { kubeadmProfiles } from '../kubeadm-profiles.ts';
import { fetchServedCertificates } from './served.ts';
import { unobserved } from './unobserved.ts';

/**
 * A host that only runs etcd may lack the API server's.
 * @throws {@link WizardError} `host-failed`, `host-unfit`
 */
export async function readKubeadmFiles(shell: RootShell, folder: string, { name }: Member, signal: AbortSignal) {
  const files = await readHostFiles(shell, folder, Object.keys(kubeadmProfiles), signal);
  if (files.has('etcd/server.crt')) return files;
  throw new WizardError('host-unfit', `${name}: ${folder}/etcd/server.crt does not exist`, {
    hint: 'set cluster.kubeadm.pki in the plan',
  });
}

function parseHostFile(pem: Buffer, where: string): Pick<Observation, 'certificate' | 'reason'> {
  try {
    return { certificate: parseCertificate(pem, where) };
  } catch (error) {
    return unobserved(error);
  }
}

/** @param mayAsk - whether ssh and sudo may prompt */
export async function observeForeignMember(
  workspace: Workspace,
  member: Member,
  mayAsk: boolean,
): Promise<readonly Observation[]> {
  const { plan, dir, dirState, signal } = workspace;
  const { texts } = workspace.runtime;
  const folder = kubeadmOf(plan)?.pki;
  const ownWay = folder === undefined ? texts.deliver(dir) : command('cert renew --yes');
  const otherWay =
    folder === undefined ? 'renew it with the tool that issued it' : `on ${member.name}: kubeadm certs renew all`;
  const renewal: Pick<Observation, 'member' | 'renewedBy' | 'next'> =
    ownWay === undefined || (await needsCaImport(plan, dirState))
      ? { member, renewedBy: 'other-tool', next: otherWay }
      : { member, renewedBy: folder === undefined ? 'administrator' : 'upkeep', next: ownWay };
  // A single member often has the default peer URL, without TLS.
  const isUsed = ({ name, certificate }: Pick<Observation, 'name' | 'certificate'>): boolean =>
    plan.members.length > 1 || certificate !== undefined || !name.endsWith('/peer');
  const served = (await fetchServedCertificates(member, signal))
    .filter(isUsed)
    .map((each): Observation => ({ ...each, ...renewal, kind: 'served' }));
  if (folder === undefined) return served;
  const files = await openRootShell(plan, member, workspace, mayAsk)
    .then((shell) => readKubeadmFiles(shell, folder, member, signal))
    .catch(unobserved);
  const onHost = Object.entries(kubeadmProfiles).flatMap(([path, profile]): Observation[] => {
    const name = `${member.name}/${profile}`;
    const where = `${member.name}:${folder}/${path}`;
    const pem = 'reason' in files ? undefined : files.get(path);
    const found = 'reason' in files ? files : pem && parseHostFile(pem, where);
    if (found === undefined) return [];
    const advisory = found.certificate === undefined;
    const port = served.find((each) => each.name === name);
    if (port !== undefined && (advisory || port.certificate?.serial === found.certificate?.serial)) return [];
    return [{ ...found, ...renewal, kind: 'kubeadm', name: port ? `${name} (file)` : name, where, advisory }];
  });
  return [...served, ...onHost];
}

/** The copies of the API server's certificate, as recorded when they were delivered. */
export async function observeControlPlane({ plan, dirState }: Workspace): Promise<Observation[]> {
  const commands = `${command('cert renew')} && ${command('kubeadm')}`;
  return (await controlPlaneCopiesInUse(plan, dirState)).map(([host, copy]) => ({
    kind: 'control-plane',
    certificate: { serial: copy.serial, ...parseValidity(copy) },
    ...(host === manualCopyHost
      ? {
          name: 'API server',
          where: 'the copy of kubeadm/ that was handed out',
          renewedBy: 'administrator',
          next: `${commands}, and copy the files as it says`,
        }
      : { name: `API server on ${host}`, where: host, renewedBy: 'upkeep', next: `${commands} --yes` }),
  }));
}
