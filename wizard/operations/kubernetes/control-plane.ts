// Adds the Kubernetes API server as a user of the store, and uploads its files to the control plane hosts.

import { join } from 'node:path';
import { ensureFolder, readText } from '#pki';
import { type KubeadmVersion, kubeadmConfiguration, kubeadmVersions } from '#templates';
import {
  controlPlaneFiles,
  controlPlaneFolder,
  recordControlPlaneCopy,
  updateKubeadmFiles,
} from '../../dir/control-plane.ts';
import { kubeadmFolder } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import { asHostError } from '../../members/runtime/ssh/connect.ts';
import { openRootShell, readHostFiles, writeHostFiles } from '../../members/runtime/ssh/root-shell.ts';
import type { Workspace } from '../../members/workspace.ts';
import { reopenWorkspace } from '../../members/workspace.ts';
import { apiServerUser } from '../../plan/applications.ts';
import { clientUrl, type Plan, rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { addUsers } from '../users/add.ts';
import type { WrittenDecision } from '../users/commit.ts';

interface ControlPlane {
  readonly plan: Plan;
  readonly access: WrittenDecision;
  /** The absolute path of the folder with the certificates. */
  readonly folder: string;
  readonly files: readonly string[];
  /** The configuration for `kubeadm init`. */
  readonly configuration: string;
}

/** Renders the configuration for `kubeadm init` that points the API server at this cluster. */
export function controlPlaneConfiguration(plan: Plan, apiVersion: KubeadmVersion = kubeadmVersions[0]): string {
  const [caFile = '', keyFile = '', certFile = ''] = controlPlaneFiles.map(({ name }) =>
    join(controlPlaneFolder(plan), name),
  );
  return kubeadmConfiguration({
    apiVersion,
    endpoints: plan.members.map(clientUrl),
    caFile,
    certFile,
    keyFile,
  });
}

/** Adds the API server's user, and writes its certificates to DIR/kubeadm. Safe to repeat. */
export async function addControlPlane(session: Session, apiVersion: KubeadmVersion): Promise<ControlPlane> {
  const { dir, dirState } = session;
  const request = { name: apiServerUser, roles: [rootUserAndRole], permissions: [] };
  const access = await addUsers(await reopenWorkspace(session), request);
  const { plan } = access.workspace;
  const folder = join(dir, kubeadmFolder);
  await ensureFolder(folder);
  await updateKubeadmFiles(dirState);
  const configuration = controlPlaneConfiguration(plan, apiVersion);
  return { plan, access, folder, files: controlPlaneFiles.map(({ name }) => join(folder, name)).sort(), configuration };
}

export interface ControlPlaneDelivery {
  readonly updated: readonly string[];
  /** The hosts whose API server must be restarted, because it reads the CA only at startup. */
  readonly withNewCa: readonly string[];
  readonly failures: readonly WizardError[];
}

/** Uploads DIR/kubeadm to these hosts. A failure on one host does not block the others. */
export async function deliverToControlPlane(
  workspace: Workspace,
  hosts: readonly string[],
): Promise<ControlPlaneDelivery> {
  const { plan, dir, dirState, signal } = workspace;
  const folder = controlPlaneFolder(plan);
  const files = await Promise.all(
    controlPlaneFiles.map(async ({ name, mode }) => ({
      name,
      mode,
      content: await readText(join(dir, kubeadmFolder, name)),
    })),
  );
  const delivery = { updated: [] as string[], withNewCa: [] as string[], failures: [] as WizardError[] };
  async function deliver(host: string): Promise<void> {
    const shell = await openRootShell(plan, { name: host, host, ssh: host }, workspace);
    const present = await readHostFiles(shell, folder, ['ca.crt', 'server.crt'], signal);
    if (present.has('server.crt')) {
      const what = `${host}: ${folder} has the certificates of an etcd that kubeadm runs there`;
      throw new WizardError('host-failed', what, {
        hint: 'set controlPlane.folder in the plan to another folder, and apply it',
      });
    }
    await writeHostFiles(shell, folder, files, signal);
    await recordControlPlaneCopy(dirState, host, folder);
    delivery.updated.push(host);
    const ca = present.get('ca.crt')?.toString();
    if (ca !== undefined && !files.some(({ content }) => content === ca)) delivery.withNewCa.push(host);
  }
  // One at a time, because ssh may prompt.
  for (const host of hosts) await deliver(host).catch((error: unknown) => delivery.failures.push(asHostError(error)));
  return delivery;
}
