import { EtcdClient } from '#cluster';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';

// Needs its own process: it cancels every listing of leases.
const { leases } = EtcdClient.prototype;
EtcdClient.prototype.leases = function (this: EtcdClient) {
  return leases.call(this, { signal: AbortSignal.abort() });
};

for (const engine of ['included', 'etcd'] as const) {
  requires('etcd', 'etcdctl').test(`${engine}: user remove warns if it can't list the leases`, async (t) => {
    const cluster = await appliedCluster(t, { engine });
    t.is((await cluster.run(['up', '-d'])).code, 0);
    const { code, stdout, stderr } = await cluster.run(['user', 'remove', 'app', '--yes', '--json']);
    t.is(code, 0, stderr);
    const { leasesError } = JSON.parse(stdout) as { leasesError: string };
    t.true(stderr.includes(`leases of app may remain, but could not be listed: ${leasesError}`), stderr);
    const asRoot = (command: string) => shell(`. ${cluster.at('users/root/root.env')} && ${command}`);
    t.like(await asRoot('etcdctl user list'), { stdout: 'root\n' });
    t.like(await asRoot('etcdctl lease list'), { stdout: 'found 0 leases\n' });
  });
}
