import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import test from 'ava';
import { keysWithPrefix } from '#cluster';
import { kitFiles } from '../../wizard/dir/layout.ts';
import { requires } from '../support/required-tools.ts';
import { until } from '../support/wait.ts';
import { LocalCluster } from './local-cluster.ts';

// Whole programs of etcdctl's, which put many things together, between a real etcd and ours, and on ours.
// conformance: etcdctl make-mirror, etcdctl check datascale, etcdctl check perf

const withTools = requires('etcd', 'etcdctl');
let theirs: LocalCluster;
let ours: LocalCluster;

if (withTools.present) {
  test.before('three members of ours and one of etcd come up', async () => {
    [theirs, ours] = await Promise.all([LocalCluster.start('etcd', 1), LocalCluster.start('included', 3)]);
  });
  test.after.always('they go down', () => Promise.all([theirs?.stop(), ours?.stop()]));
}

function mirror(from: LocalCluster, to: LocalCluster, prefix: string): ChildProcess {
  const { ca, certificate, key } = kitFiles('root');
  const own = [ca, certificate, key].map((file) => join(to.dir, file));
  const script =
    '. "$0"; exec etcdctl make-mirror --prefix "$1" --dest-cacert "$2" --dest-cert "$3" --dest-key "$4" "$5"';
  const destination = to.endpoints[0]?.replace('https://', '') ?? '';
  const args = ['-c', script, join(from.dir, kitFiles('root').environment), prefix, ...own, destination];
  return spawn('sh', args, { env: { PATH: process.env.PATH }, stdio: 'ignore' });
}

const content = (cluster: LocalCluster, prefix: string): Promise<string> =>
  cluster.as('root', async (client) => {
    const { kvs } = await client.range(keysWithPrefix(prefix));
    return kvs.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`).join('\n');
  });

for (const [title, direction] of [
  ['from etcd to ours', () => [theirs, ours] as const],
  ['from ours to etcd', () => [ours, theirs] as const],
] as const) {
  withTools.serial(`etcdctl make-mirror copies a prefix ${title}, and what changes while it runs`, async (t) => {
    const [from, to] = direction();
    const prefix = `/app/${title.replaceAll(' ', '-')}/`;
    const alike = async () => (await content(from, prefix)) === (await content(to, prefix));
    const put = (numbers: readonly number[], value: string) =>
      from.as('app', (client) => Promise.all(numbers.map((n) => client.put(`${prefix}${n}`, `${value} ${n}`))));
    const numbers = Array.from({ length: 60 }, (_, n) => n);
    await put(numbers, 'before');
    const running = mirror(from, to, prefix);
    const ended = once(running, 'exit');
    try {
      await until('the copy of what was there', alike);
      await put(numbers.slice(0, 40), 'while it runs');
      await from.as('app', (client) => client.delete(keysWithPrefix(`${prefix}2`)));
      await put([20, 100], 'again');
      await until('the copy of what changed', alike);
      t.is((await content(to, prefix)).split('\n').length, 51);
      t.is(running.exitCode, null, 'it still runs');
    } finally {
      running.kill();
      await ended;
    }
  });
}

withTools.serial('etcdctl check datascale is content with ours', async (t) => {
  const { stdout, stderr } = await ours.shell(
    'root',
    'SSL_CERT_FILE="$ETCDCTL_CACERT" etcdctl check datascale --load=s',
  );
  t.regex(`${stdout}${stderr}`.replace(/^.*\r/gm, ''), /^PASS/m);
});

withTools.serial('etcdctl check perf ends without failed requests', async (t) => {
  const { stdout } = await ours.shell('root', 'etcdctl check perf --load=s');
  // Its verdict on the speed depends on the machine.
  t.regex(stdout, /(PASS|FAIL): Throughput/);
  t.notRegex(stdout, /too many errors|FAIL: ERROR/);
});
