import { join } from 'node:path';
import { placeFiles, readText } from '#pki';
import { type KubeadmVersion, kubeadmConfiguration } from '#templates';
import { clientUrl, root } from '../../plan/plan.js';
import { apiServer } from '../../store/client.js';
import { kitFiles } from '../../workspace/layout.js';
import { type AddedUser, type AddOptions, addUsers } from './add.js';

// The Kubernetes API server as a user of the store.

/** Where the files go on the hosts of the control plane: kubeadm puts none of its own there when the store is external. */
export const hostFolder = '/etc/kubernetes/pki/etcd';
const pairName = 'apiserver-etcd-client';

/** What the control plane is given. */
interface ControlPlane extends Pick<AddedUser, 'plan' | 'store'> {
  /** With the certificates, absolute. */
  readonly folder: string;
  readonly files: readonly string[];
  /** For `kubeadm init`. */
  readonly configuration: string;
}

/** Adds the API server's user, and writes its certificates to DIR/kubeadm. Safe to repeat. @throws like `addUsers` */
export async function addControlPlane(options: AddOptions, apiVersion: KubeadmVersion): Promise<ControlPlane> {
  const { dir } = options;
  const [{ plan, store }] = await addUsers(options, [{ name: apiServer, roles: [root], password: false }]);
  const folder = join(dir, 'kubeadm');
  const kit = kitFiles(apiServer);
  const copies = [
    { from: kit.ca, name: 'ca.crt', secret: false },
    { from: kit.certificate, name: `${pairName}.crt`, secret: false },
    { from: kit.key, name: `${pairName}.key`, secret: true },
  ];
  const files = copies.map(async ({ from, name, secret }) => {
    return { path: join(folder, name), content: await readText(join(dir, from)), secret };
  });
  await placeFiles(await Promise.all(files), { replace: true });
  const configuration = kubeadmConfiguration({
    apiVersion,
    endpoints: plan.members.map(clientUrl),
    caFile: join(hostFolder, 'ca.crt'),
    certFile: join(hostFolder, `${pairName}.crt`),
    keyFile: join(hostFolder, `${pairName}.key`),
  });
  return { plan, store, folder, files: copies.map(({ name }) => join(folder, name)), configuration };
}
