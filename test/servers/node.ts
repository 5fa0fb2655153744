// A Kubernetes node in the network of the admin's machine: a real kubelet, and if wanted a control plane that kubeadm
// sets up.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { quoteShellIfNeeded } from '#templates';
import { retry } from '../../wizard/util/poll.ts';
import { checkSecretsAtEnd } from '../support/final-checks/index.ts';
import { findExposedSecretsOnHost } from '../support/final-checks/secrets.ts';
import { execute } from '../support/programs.ts';
import { onServersWith, type Servers } from './servers.ts';

const script = fileURLToPath(new URL('kubelet.sh', import.meta.url));

export const nodeAddress = '10.78.0.1';

type Network = Pick<Servers<0>, 'admin' | 'sshConfig'>;

async function startHost(
  t: ExecutionContext,
  { admin, sshConfig }: Network,
  address: string,
  version = '',
): Promise<void> {
  const folder = dirname(sshConfig);
  const namespaces = ['--mount', '--pid', '--fork', '--kill-child', '--propagation=private'];
  const words = address === nodeAddress ? ['run', folder, version] : ['attach', folder, address];
  const [program, args] = admin('unshare', ...namespaces, 'sh', script, ...words);
  const host = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = once(host, 'exit');
  t.teardown(async () => {
    host.kill('SIGKILL');
    await ended;
  });
  const [key] = await once(createInterface({ input: host.stdout }), 'line');
  await appendFile(join(folder, 'known_hosts'), `${address} ${key}\n`);
  checkSecretsAtEnd(t, () => findExposedSecretsOnHost(`/proc/${host.pid}/root`, ['etc', 'var/lib']));
}

const maxTurnSeconds = 1_200;

/**
 * All kubelets of this machine share their pods' control groups, so tests take turns, and remove them afterwards.
 * Teardowns run in reverse order, so call this first.
 */
async function reserveControlGroups(t: ExecutionContext): Promise<void> {
  const holdUntilEndOfInput = ['sh', '-c', 'echo locked; cat'];
  const lock = spawn('flock', [
    `--timeout=${maxTurnSeconds}`,
    '/run/quorate-test-kubelet.lock',
    ...holdUntilEndOfInput,
  ]);
  t.teardown(() => void lock.stdin.end());
  await once(lock.stdout, 'readable');
  if (lock.stdout.read() === null) throw new Error(`another test has run a kubelet for ${maxTurnSeconds} s`);
  t.teardown(async () => void (await execute('sh', [script, 'clean'])));
}

/** @param version - of Kubernetes; without it the kubelet runs without an API server */
export async function startKubelet(t: ExecutionContext, network: Network, version = ''): Promise<void> {
  await reserveControlGroups(t);
  return startHost(t, network, nodeAddress, version);
}

/**
 * Hosts with a kubelet each, and no API server.
 * @returns their addresses
 */
export async function startKubelets(t: ExecutionContext, network: Network, count: number): Promise<readonly string[]> {
  await reserveControlGroups(t);
  const addresses = Array.from({ length: count }, (_, at) => `10.78.0.${101 + at}`);
  for (const address of addresses) await startHost(t, network, address);
  return addresses;
}

const components = ['kubeadm', 'kubectl', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** Also needs the CNI plugins in /usr/lib/cni: Debian's containernetworking-plugins. */
export const onKubernetes = onServersWith(
  'kubelet',
  'containerd',
  'ctr',
  'runc',
  'etcd-3.5',
  'coredns',
  'busybox',
  ...components,
);

export interface KubernetesNode {
  /** Runs a shell command as root on the node. */
  run(command: string): Promise<string>;
  /** Runs a shell command on the admin's machine, where kubectl reaches this cluster. */
  shell(command: string): Promise<string>;
  /**
   * Runs kubeadm's phases, and waits until the node is ready.
   * @param etcd - the section of kubeadm's configuration
   */
  init(etcd?: object): Promise<void>;
  /** Does what `crictl stop` does to the API server's container, and waits for the next one. */
  restartApiServer(): Promise<void>;
}

export const eventually = <Result>(attempt: () => Promise<Result>, seconds = 180): Promise<Result> =>
  retry({ intervalMs: 1_000, timeoutMs: seconds * 1000 }, attempt);

export async function startNode(t: ExecutionContext, network: Network): Promise<KubernetesNode> {
  const version = execFileSync('kubeadm', ['version', '-o', 'short'], { encoding: 'utf8' }).trim();
  await startKubelet(t, network, version);
  // Only the admin's machine has this mount. From elsewhere, kubectl would send its requests to the default route.
  const kubeconfig = join(dirname(network.sshConfig), 'disks/kubeconfig');
  // Inherited by quorate, too.
  process.env.KUBECONFIG = kubeconfig;
  process.env.KUBECACHEDIR = `${kubeconfig}-cache`;
  const run = async (command: string) => (await execute(...network.admin('ssh', nodeAddress, command))).stdout;
  const shell = async (command: string) => (await execute(...network.admin('sh', '-ec', command))).stdout;
  const apiServerPid = 'for p in /proc/[0-9]*; do if grep -qsx kube-apiserver $p/comm; then basename $p; fi; done';
  return {
    run,
    shell,
    async init(etcd = { local: { imageRepository: 'localhost', imageTag: '3.5' } }) {
      const apiVersion = 'kubeadm.k8s.io/v1beta4';
      const documents = [
        {
          apiVersion,
          kind: 'InitConfiguration',
          localAPIEndpoint: { advertiseAddress: nodeAddress },
          nodeRegistration: { name: 'node1' },
        },
        { apiVersion, kind: 'ClusterConfiguration', kubernetesVersion: version, imageRepository: 'localhost', etcd },
      ];
      const text = documents.map((document) => JSON.stringify(document)).join('\n---\n');
      const phases = ['certs all', 'kubeconfig all', 'etcd local', 'control-plane all'].map(
        (phase) => `kubeadm init phase ${phase} --config /run/kubeadm.yaml`,
      );
      await run(
        [`printf %s ${quoteShellIfNeeded(text)} >/run/kubeadm.yaml`, ...phases, 'touch /run/join'].join(' && '),
      );
      await shell(`ssh ${nodeAddress} cat /etc/kubernetes/super-admin.conf >${kubeconfig}`);
      await eventually(() =>
        shell('kubectl wait --for=condition=Ready node/node1 && kubectl get serviceaccount default'),
      ).catch(async (error) => {
        t.log(await run('tail -n 15 /var/log/kubelet.log /var/log/pods/*/*/*.log | cut -c-300'));
        throw error;
      });
    },
    async restartApiServer() {
      const pid = (await run(apiServerPid)).trim();
      await run(`kill -KILL ${pid}`);
      await eventually(() => run(`! test -e /proc/${pid}`).then(() => shell('kubectl get --raw /readyz')));
    },
  };
}

/**
 * Creates and reads an object every 200 ms while `work` runs.
 * @returns the errors
 */
export async function whileWriting({ shell }: KubernetesNode, work: () => Promise<unknown>): Promise<string[]> {
  const errors: string[] = [];
  let isDone = false;
  const writing = (async () => {
    while (!isDone) {
      const name = `load-${Date.now()}`;
      await shell(`kubectl create configmap ${name} && kubectl get configmap ${name} && sleep 0.2`).catch(
        ({ stderr }) => errors.push(stderr),
      );
    }
  })();
  await work().finally(() => {
    isDone = true;
    return writing;
  });
  return errors;
}
