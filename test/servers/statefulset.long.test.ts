import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findInPath } from '../../wizard/util/find-in-path.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import { eventually, nodeAddress, onKubernetes, startNode } from './node.ts';
import { adminIn } from './quorate.ts';
import { bootServers } from './servers.ts';
import { addVolumes } from './volumes.ts';

const engine = testEngine();

const planOf = (engine: string): string => `version: 1
cluster:
  name: demo
  engine: ${engine}
  run: statefulset
  kubernetes:
    namespace: store
    storage: 8192Mi
    imagePullSecrets: [registry]
    nodeSelector: { kubernetes.io/hostname: node1 }
    tolerations: [{ key: dedicated, value: store, effect: NoSchedule }]
  ${engine === 'etcd' ? 'image: localhost/etcd:3.5' : ''}
pki: { keyType: ecdsa-p256 }
members:
${[0, 1, 2].map((at) => `  - { name: demo-${at}, host: demo-${at}.demo.store.svc }`).join('\n')}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users: [{ name: app, roles: [writer] }, { name: leaver, roles: [writer] }]
`;

/** The script in the manual, with the image that the node has. */
async function restoreScript(dir: string): Promise<string> {
  const manual = await readFile(new URL('../../docs/how-to/statefulset.md', import.meta.url), 'utf8');
  const [, script = ''] = /```sh\n(kubectl -n store scale [^`]*)```/.exec(manual) ?? [];
  return script
    .replaceAll('quorate/', `${dir}/`)
    .replace('"image": "busybox"', '"image": "localhost/etcd:3.5"')
    .replace('"command": [', '"command": ["/bin/busybox", ')
    .replace(
      'rm -rf /v/data && mkdir /v/data && tar',
      'busybox rm -rf /v/data && busybox mkdir /v/data && busybox tar',
    );
}

/** As with a cloud provider's credential plugin. */
async function withSlowKubectl(folder: string, work: () => Promise<unknown>): Promise<void> {
  await writeFile(join(folder, 'kubectl'), `#!/bin/sh\nsleep 3\nexec ${await findInPath('kubectl')} "$@"\n`, {
    mode: 0o755,
  });
  const { PATH } = process.env;
  process.env.PATH = `${folder}:${PATH}`;
  await work().finally(() => {
    process.env.PATH = PATH;
  });
}

onKubernetes.serial(`the pods of a StatefulSet form a cluster with auth, and follow DIR: ${engine}`, async (t) => {
  const servers = await bootServers(t, 0);
  const node = await startNode(t, servers);
  const { shell } = node;
  const { dir, quorate, runOk } = await adminIn(t, servers);
  await node.init();
  await addVolumes(node, 4);
  await shell(
    'kubectl create namespace store && kubectl label namespace store pod-security.kubernetes.io/enforce=restricted',
  );
  await writeFile(join(dir, 'quorate.yaml'), planOf(engine));
  if (engine === 'included') {
    await runOk('program', join(dir, 'q.image.tar'));
    await shell(`ssh ${nodeAddress} ctr --namespace k8s.io images import - <${dir}/q.image.tar`);
  }
  /** Runs the kubectl commands that quorate has printed. */
  const follow = async (output: string): Promise<void> => {
    const [line] = /kubectl apply -f [^;\n]*/.exec(output) ?? [];
    t.truthy(line, output);
    await shell(`${line}`.replace('apply', 'apply --validate=strict'));
  };
  const ready = () =>
    shell('kubectl -n store rollout status statefulset/demo --timeout=240s').catch(async (error) => {
      t.log(
        await shell(
          'kubectl -n store get pods,pvc; kubectl -n store get events | tail -n 20; kubectl -n store logs --tail=20 demo-0 || true',
        ),
      );
      throw error;
    });
  const succeeds = (...words: string[]) =>
    eventually(async () => {
      const result = await quorate(...words);
      if (result.code !== 0) throw new Error(result.stderr + result.stdout);
      return result;
    });

  await follow(await runOk('apply'));
  await ready();
  if (engine === 'etcd') await runOk('bootstrap');
  await runOk('kv', 'put', '/app/a', '1', '--as', 'app');
  t.regex((await quorate('kv', 'put', '/other', '1', '--as', 'app')).stderr, /permission denied/);
  t.not((await quorate('doctor', join(dir, 'kubernetes/statefulset.yaml'))).code, 1);
  await runOk('snapshot', 'save', join(dir, 'backup.db'));

  await withSlowKubectl(temporaryFolder(t), () => runOk('status'));

  const other = await adminIn(t, servers);
  await writeFile(join(other.dir, 'quorate.yaml'), planOf(engine));
  t.regex((await other.quorate('apply')).stderr, /error: the Secret store\/demo has a CA that /);
  t.false((await readdir(other.dir)).includes('pki'));
  const fresh = await adminIn(t, servers);
  t.regex((await fresh.quorate('init', '--yes', '--answers', join(dir, 'quorate.yaml'))).stderr, /has a CA that /);
  t.false((await readdir(fresh.dir)).includes('pki'));
  await cp(dir, other.dir, { recursive: true });

  const pods = () => shell(`kubectl -n store get pods -o jsonpath='{..metadata.uid} {..restartCount}'`);
  const before = await pods();
  const renewed = await runOk('cert', 'renew', '--all');
  t.regex((await quorate('upkeep')).stderr, /does not use its renewed certificate yet\nhint: kubectl apply -f /);
  await follow(renewed);
  await succeeds('cert', 'verify', '--live', '--strict');
  await shell(`cp -r ${dir}/users/leaver ${dir}/kit`);
  await follow(await runOk('user', 'remove', 'leaver', '--yes'));
  const address = await shell(`kubectl -n store get pod demo-0 -o jsonpath='{.status.podIP}'`);
  const kit = `--cacert ${dir}/kit/ca.crt --cert ${dir}/kit/leaver.crt --key ${dir}/kit/leaver.key`;
  const version = (files: string) =>
    `curl -sf --noproxy '*' ${files} --resolve demo.store.svc:2379:${address} https://demo.store.svc:2379/version`;
  await eventually(() => shell(`if ${version(kit)}; then exit 1; fi`));
  await shell(version(kit.replaceAll('/kit/', '/users/app/').replaceAll('leaver', 'app')));
  t.regex((await other.quorate('apply', '--yes')).stderr, /is older than the Secret store\/demo: it rejects /);

  const plan = join(dir, 'quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('8192Mi', '7Gi'));
  const { stderr: resized } = await quorate('apply', '--yes');
  await shell(/kubectl -n store delete [^;]*/.exec(resized)?.[0] ?? 'false');
  await follow(resized);
  await ready();
  t.notRegex(await runOk('apply', '--yes'), /Kubernetes rejects/);
  t.is(await pods(), before);

  for (const words of [
    ['cert', 'rotate-ca'],
    ['cert', 'rotate-ca', '--finish', '--yes'],
  ]) {
    let applied = '';
    await eventually(async () => {
      const { code, stderr } = await quorate(...words);
      if (code !== 1) return;
      // Each stage changes the Secret once.
      const secret = await readFile(join(dir, 'kubernetes/secret.yaml'), 'utf8');
      if (secret !== applied) await follow(stderr).then(ready);
      applied = secret;
      throw new Error(stderr);
    }, 400);
  }
  t.is(JSON.parse((await quorate('cert', 'rotate-ca', '--status', '--json')).stdout).stage, 'none');

  const volume = await shell(`kubectl -n store get pvc data-demo-1 -o jsonpath='{.spec.volumeName}'`);
  await node.run(`mv /var/lib/${volume}/data /var/lib/${volume}/lost`);
  await shell('kubectl -n store delete pod demo-1');
  await eventually(async () => {
    const { stdout, stderr } = await quorate('status');
    if (!/(Error|CrashLoopBackOff).*quorate member replace demo-1/s.test(stdout + stderr))
      throw new Error(stdout + stderr);
  });
  const replaced = await quorate('member', 'replace', 'demo-1', '--yes');
  t.is(replaced.code, 2, replaced.stderr);
  await follow(replaced.stdout);
  await succeeds('member', 'add', 'demo-1', 'demo-1.demo.store.svc');
  await ready();

  await runOk('kv', 'put', '/app/a', '2');
  await runOk('snapshot', 'restore', join(dir, 'backup.db'));
  await shell(await restoreScript(dir));
  await ready();
  await succeeds('bootstrap');
  t.is((await quorate('kv', 'get', '/app/a')).stdout, '/app/a\n1\n');
  t.notRegex((await quorate('user', 'list')).stdout, /leaver/);
});
