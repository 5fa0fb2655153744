import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execute } from '../support/programs.ts';
import { releasedMain } from '../support/released.ts';
import { nodeAddress as address, startKubelet } from './node.ts';
import { adminAt, adminIn } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';
import { refused } from './site.ts';

/** Debian 12's etcd is 3.4, without the /readyz that the kubelet asks for. */
const onKubelet = onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5');

for (const cluster of ['engine: included', 'engine: etcd, image: localhost/etcd:3.5']) {
  onKubelet.test(`deploy brings a static pod, which the kubelet runs: ${cluster}`, async (t) => {
    const servers = await bootServers(t, 0);
    await startKubelet(t, servers);
    const { dir, quorate, runOk } = await adminIn(t, servers);
    const plan = `version: 1\ncluster: { name: demo, run: static-pod, ${cluster} }\nmembers: [{ name: M1, host: ${address} }]\n`;
    await writeFile(join(dir, 'quorate.yaml'), plan);
    const released = adminAt(t, servers, dir, await releasedMain());
    const first = cluster.includes('included') ? released.runOk : runOk;
    t.regex(await first('deploy', '--yes'), /demo is healthy: M1\n/);
    await runOk('deploy', '--yes');
    if (cluster.includes('included')) {
      const images = await execute(...servers.admin('ssh', address, 'ctr --namespace k8s.io images ls | grep quorate'));
      t.regex(images.stdout, /io\.cri-containerd\.pinned=pinned/);
    }
    const other = await adminIn(t, servers);
    await writeFile(join(other.dir, 'quorate.yaml'), plan);
    t.regex(await refused(t, other, 'deploy', '--yes'), /trust a CA that .* does not have/);
    await writeFile(join(other.dir, 'quorate.yaml'), plan.replace('demo', 'events').replace('M1', 'M2'));
    t.regex(await refused(t, other, 'deploy', '--remove', '--data', '--yes'), /member M1 of cluster demo/);
    t.regex(await runOk('deploy'), /: up to date\n/);
    await runOk('kv', 'put', 'hello', 'world');
    // Otherwise the kubelet would end the member after four minutes.
    const probes = ['livez', 'readyz'].map((path) => `http://127.0.0.1:2381/${path}`);
    await execute(...servers.admin('curl', '--fail', '--fail-early', ...probes));
    t.regex(await runOk('deploy', '--restart', '--yes', '--verbose'), /: restart, wait until healthy\n/);
    const snapshot = join(dir, 'backup.db');
    await runOk('snapshot', 'save', snapshot);
    await runOk('kv', 'put', 'hello', 'later');
    await runOk('snapshot', 'restore', snapshot, '--yes');
    t.is((await quorate('kv', 'get', 'hello')).stdout, 'hello\nworld\n');
    await runOk('kv', 'put', 'hello', 'later');
    await runOk('recover', '--backup', snapshot, '--yes');
    t.is((await quorate('kv', 'get', 'hello')).stdout, 'hello\nworld\n');
    await runOk('deploy', '--remove', '--data', '--yes');
    const left =
      'find /etc/kubernetes /etc/quorate* /var/lib/quorate /var/lib/etcd -type f; ctr --namespace k8s.io images ls | grep -c quorate';
    const { stdout } = await execute(...servers.admin('ssh', address, `${left}; true`));
    t.is(stdout, '0\n');
  });
}
