import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { etcdctlFor } from '../support/etcdctl.ts';
import { startKubelets } from './node.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';

const onKubelet = onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5', 'etcdctl');

onKubelet.test('running members of three static pods are replaced five times in a row', async (t) => {
  const network = await bootServers(t, 0);
  const addresses = await startKubelets(t, network, 3);
  const { dir, runOk } = await adminIn(t, withCommandHost(t, network));
  const members = addresses.map((host, at) => `{ name: m${at + 1}, host: ${host} }`);
  const plan = `version: 1
cluster: { name: demo, run: static-pod }
pki: { keyType: ecdsa-p256 }
members: [${members.join(', ')}]
`;
  await writeFile(join(dir, 'quorate.yaml'), plan);
  await runOk('deploy', '--yes');
  const etcdctl = etcdctlFor({ kit: { folder: join(dir, 'users/root'), name: 'root' }, on: network.admin });
  await etcdctl('put', 'kept', 'yes');
  const ids = new Set<string>();
  for (const name of ['m2', 'm2', 'm1', 'm3', 'm2']) {
    await runOk('member', 'replace', name, '--yes');
    const voters = (await etcdctl('member', 'list')).match(/^\w+(?=, started, .*, false$)/gm) ?? [];
    t.is(voters.length, 3);
    for (const id of voters) ids.add(id);
  }
  t.is(ids.size, 7);
  t.is(await etcdctl('get', 'kept'), 'kept\nyes\n');
});
