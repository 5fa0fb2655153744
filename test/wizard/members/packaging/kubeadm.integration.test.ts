import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import test from 'ava';
import { parse } from 'yaml';
import { etcdctlFor } from '../../../support/etcdctl.ts';
import { appliedCluster, plannedCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

requires('etcdctl').test(
  'quorate kubeadm makes the API server a user of a running cluster, and gathers its files and nothing else',
  async (t) => {
    const cluster = await appliedCluster(t);
    t.is((await cluster.run(['up', '--detach'])).code, 0);
    const { code, stdout, stderr } = await cluster.run(['kubeadm']);
    t.is(code, 0, stderr);
    t.regex(stderr, /added user kube-apiserver-etcd-client/);

    const configuration = parse(stdout);
    const { endpoints, caFile, certFile, keyFile } = configuration.etcd.external;
    t.deepEqual([configuration.apiVersion, configuration.kind], ['kubeadm.k8s.io/v1beta4', 'ClusterConfiguration']);
    const onHost = [caFile, certFile, keyFile].map((path) => path.replace('/etc/kubernetes/pki/etcd/', ''));
    t.deepEqual(readdirSync(cluster.at('kubeadm')).toSorted(), onHost.toSorted());
    const [ca = '', certificate = '', key = ''] = onHost.map((name) => cluster.at(`kubeadm/${name}`));
    t.is(statSync(key).mode & 0o777, 0o600);

    t.is(await etcdctlFor({ endpoints, ca, cert: certificate, key })('put', '/registry/x', 'y'), 'OK\n');

    const again = await cluster.run(['kubeadm', '--api-version', 'v1beta3']);
    t.is(again.stdout, stdout.replace('v1beta4', 'v1beta3'));
  },
);

test('quorate kubeadm says when the store does not have the user yet, and refuses an unknown version', async (t) => {
  const cluster = await plannedCluster(t);
  t.is((await cluster.run(['kubeadm', '--api-version', 'v1'])).code, 64);
  t.false(existsSync(cluster.at('pki')));
  const { code, stderr } = await cluster.run(['kubeadm']);
  t.is(code, 0, stderr);
  t.regex(stderr, /not in the store yet: start the cluster, then run this again/);
});

test("a renewal updates DIR/kubeadm, and the warning lasts until the API server's copy is replaced", async (t) => {
  const cluster = await plannedCluster(t);
  const run = (line: string, daysAhead: number) => runHere([...line.split(' '), '--dir', cluster.dir], daysAhead);
  const certificate = (path: string): string => readFileSync(cluster.at(`${path}apiserver-etcd-client.crt`), 'utf8');
  t.is((await run('kubeadm', 0)).code, 0);
  const first = certificate('kubeadm/');

  t.is((await run('cert renew', 360)).code, 0);
  t.not(certificate('kubeadm/'), first);
  t.is(certificate('kubeadm/'), certificate('users/kube-apiserver-etcd-client/kube-'));
  const check = await run('cert renew --check', 360);
  t.is(check.code, 2);
  t.regex(check.stdout, /API server +due +4 days left/);
  t.regex((await run('status', 360)).stdout, /API server +4 days left/);
  t.regex((await run('doctor', 360)).stdout, /API server/);
  t.regex((await run('upkeep', 360)).stderr, /the certificate of API server .* expires/);

  t.is((await run('kubeadm', 360)).code, 0);
  t.is((await run('cert renew --check', 360)).code, 0);
});
