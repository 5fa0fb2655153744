// A control plane that kubeadm has set up, with its own etcd and with one of Quorate's.

import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { testEngine } from '../support/engines.ts';
import { findDoctorErrors } from '../support/final-checks/doctor.ts';
import { allowDoctorErrors } from '../support/final-checks/index.ts';
import { flawedEtcd, nameEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually, type KubernetesNode, nodeAddress, onKubernetes, startNode, whileWriting } from './node.ts';
import { type Admin, adminIn, adminOf } from './quorate.ts';
import { bootServers } from './servers.ts';

const engine = testEngine();

const pki = '/etc/kubernetes/pki';

/** After a restore, lists come from the API server's cache, and single objects from the store. Both have to agree. */
async function checkRestore(t: ExecutionContext, { shell }: KubernetesNode, { dir, runOk }: Admin): Promise<void> {
  await shell('kubectl create secret generic before');
  await runOk('snapshot', 'save', join(dir, 'backup.db'));
  await shell('kubectl create secret generic after && kubectl delete secret before');
  await runOk('snapshot', 'restore', join(dir, 'backup.db'), '--yes');
  const cached = `kubectl get --raw '/api/v1/namespaces/default/secrets?resourceVersion=0' >${dir}/list`;
  await eventually(() =>
    shell(`${cached}; grep -q '"before"' ${dir}/list; if grep -q '"after"' ${dir}/list; then exit 1; fi`),
  );
  t.regex(await shell('kubectl get secret before && kubectl create secret generic after'), /before/);
}

onKubernetes.serial("kubeadm's etcd is backed up, renewed and restored in its own folders", async (t) => {
  allowDoctorErrors(t, 'version-flawed');
  const servers = await bootServers(t, 0);
  const node = await startNode(t, servers);
  await node.init();
  const admin = await adminIn(t, servers);
  const { dir, quorate, runOk } = admin;
  const copy = temporaryFolder(t);
  await node.shell(`ssh ${nodeAddress} tar -cC ${pki} . | tar -xC ${copy}`);
  const [ca, client] = [`${copy}/etcd/ca`, `${copy}/etcd/healthcheck-client`];
  const adopted = await quorate(
    'adopt',
    '--endpoints',
    `https://${nodeAddress}:2379`,
    '--cacert',
    `${ca}.crt`,
    '--cert',
    `${client}.crt`,
    '--key',
    `${client}.key`,
  );
  t.regex(adopted.stderr, /kubeadm keeps running the members/);
  // The node has the address of the admin's machine, which would otherwise be taken for it.
  const plan = join(dir, 'quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('cluster:\n', 'cluster:\n  ssh: { user: root }\n'));
  t.like(await quorate('apply', '--yes'), { code: 2 });
  t.regex(await runOk('cert', 'verify', copy), /0 errors/);
  await runOk('upkeep');
  // As after a manual restore: the volume has another path, and --data-dir is unchanged.
  const manifest = '/etc/kubernetes/manifests/etcd.yaml';
  await node.run(`mv ${manifest} /run/etcd.yaml`);
  await eventually(() => node.run('! grep -qsx etcd /proc/[0-9]*/comm'));
  await node.run(
    `cp -a /var/lib/etcd /var/lib/etcd-from-backup && sed 's, path: /var/lib/etcd$,&-from-backup,' /run/etcd.yaml >${manifest}`,
  );
  await eventually(() => node.shell('kubectl get --raw /readyz && kubectl get secrets'));
  await checkRestore(t, node, admin);
  t.regex(await node.run('ls /var/lib/etcd-from-backup'), /^retired-/m);
  // After these outages, the API server reconnects for each resource separately, or fails its liveness probe.
  await node.restartApiServer();

  t.regex(
    (await quorate('cert', 'ca-import', `${copy}/ca.crt`, `${copy}/ca.key`)).stderr,
    /is not the CA of the adopted/,
  );
  await runOk('cert', 'ca-import', `${ca}.crt`, `${ca}.key`);
  t.like(await quorate('apply', '--yes'), { code: 2 });
  const keys = () => node.run(`sha256sum ${pki}/etcd/*.key ${pki}/apiserver-etcd-client.key`);
  const before = await keys();
  t.deepEqual(await whileWriting(node, () => runOk('cert', 'renew', 'node1', '--days', '20', '--yes')), []);
  t.regex((await quorate('status')).stdout, /node1 server +19 days left/);
  t.regex(
    await node.run('kubeadm certs check-expiration --config /run/kubeadm.yaml'),
    /^apiserver-etcd-client .* 19d /m,
  );
  t.is(await keys(), before);

  t.regex((await quorate('bootstrap')).stderr, /would be locked out: kube-apiserver-etcd-client/);
  await runOk('user', 'add', 'kube-apiserver-etcd-client', '--role', 'root');
  const lockOut = ['--lock-out', 'kube-etcd-healthcheck-client'];
  t.deepEqual(await whileWriting(node, () => runOk('bootstrap', '--yes', '--no-restart', ...lockOut)), []);
  await node.restartApiServer();
  await node.shell('kubectl create configmap last');
  t.deepEqual(await findDoctorErrors((args) => quorate(...args), { allowed: ['version-flawed'] }), []);
});

onKubernetes.serial(`an API server keeps serving through renewal, CA rotation and restore: ${engine}`, async (t) => {
  const servers = await bootInstalledServers(t, 3);
  const node = await startNode(t, servers);
  const admin = await adminOf(t, servers, engine);
  const { dir, quorate, runOk } = admin;
  await appendFile(join(dir, 'quorate.yaml'), `controlPlane: { hosts: [root@${nodeAddress}] }\n`);
  // Kubernetes 1.34 needs etcd 3.5 or later.
  const etcd = (await node.shell('readlink -f "$(command -v etcd-3.5)"')).trim();
  allowDoctorErrors(t, 'version-flawed');
  await nameEtcd(dir, flawedEtcd(etcd));
  await runOk('deploy', '--yes', ...(engine === 'etcd' ? ['--etcd', etcd] : []));
  await node.init(parse((await quorate('kubeadm', '--yes')).stdout).etcd);
  const serial = () => node.run(`openssl x509 -noout -serial -in ${pki}/etcd/apiserver-etcd-client.crt`);

  const first = await serial();
  t.deepEqual(await whileWriting(node, () => runOk('cert', 'renew', '--all', '--yes')), []);
  t.not(await serial(), first);
  let said = '';
  const rotate = async (): Promise<void> => {
    said = await runOk('cert', 'rotate-ca', '--yes');
  };
  t.deepEqual(await whileWriting(node, rotate), []);
  t.regex(said, /restart the API servers of root@/);
  await node.restartApiServer();
  t.deepEqual(await whileWriting(node, () => runOk('cert', 'rotate-ca', '--finish', '--yes')), []);
  t.deepEqual(await whileWriting(node, () => runOk('deploy', '--restart', '--yes')), []);
  await checkRestore(t, node, admin);
  t.notRegex((await quorate('doctor')).stdout, /API server/);

  // A static pod has to be valid too, although no API server checks it.
  const pods = await adminIn(t, servers);
  await writeFile(
    join(pods.dir, 'quorate.yaml'),
    `version: 1\ncluster: { name: a, run: static-pod, engine: ${engine}, image: example.org/store:1 }\nmembers: [{ name: m1, host: m1 }]\n`,
  );
  await pods.runOk('apply');
  await runOk('cert', 'export', 'app', '--format', 'k8s-secret', '--out', join(pods.dir, 'app.yaml'));
  await node.shell(
    `kubectl create --dry-run=server --validate=strict -f ${pods.dir}/members/m1/etc/kubernetes/manifests -f ${pods.dir}/app.yaml`,
  );
});
