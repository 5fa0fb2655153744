import { join } from 'node:path';
import { isFolder, privateMode, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { apiServer } from '../../store/client.js';
import { kitFiles, kubeadmFolder } from '../../workspace/layout.js';

/** Updates DIR/kubeadm, if `quorate kubeadm` has created it, from the API server's client kit. */
export async function updateKubeadmFiles(dir: string): Promise<void> {
  if (!(await isFolder(join(dir, kubeadmFolder)))) return;
  const kit = kitFiles(apiServer);
  const copies = [
    { from: kit.ca, name: 'ca.crt', mode: publicMode },
    { from: kit.key, name: 'apiserver-etcd-client.key', mode: privateMode },
    { from: kit.certificate, name: 'apiserver-etcd-client.crt', mode: publicMode },
  ];
  for (const { from, name, mode } of copies) {
    const path = join(dir, kubeadmFolder, name);
    const content = await readTextIfPresent(join(dir, from));
    if (content !== undefined && content !== (await readTextIfPresent(path))) await replaceFile(path, content, mode);
  }
}
