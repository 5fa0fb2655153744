import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { appliedCluster, type TestCluster } from '../../../../support/local-cluster.ts';
import { start } from '../../../../support/quorate.ts';

/** One command for each way to connect. DIR is that of a cluster whose member's port belongs to another server. */
const commands: readonly string[] = [
  'status',
  'doctor',
  'bootstrap',
  'member list',
  'user show app',
  'access plan',
  'user add ann --role writer',
  'snapshot save DIR/a.db',
  'snapshot save DIR/b.db --endpoint ENDPOINT',
  'cert verify --endpoint HOST',
  'doctor --endpoints PLAIN',
];

const joining =
  'serve --name m2 --data-dir DIR/joins --listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:0 ' +
  '--listen-peer-urls http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1 ' +
  '--initial-cluster m1=PLAIN,m2=http://127.0.0.1:1 --initial-cluster-state existing';

/** Longer than any of them takes on a machine with other work. */
const endsMs = 100_000;

async function ends(t: ExecutionContext, cluster: TestCluster, words: string): Promise<void> {
  const port = String(cluster.members[0]?.clientPort);
  const args = words
    .replace('HOST', `127.0.0.1:${port}`)
    .replace('ENDPOINT', `https://127.0.0.1:${port}`)
    .replaceAll('PLAIN', `http://127.0.0.1:${port}`)
    .replaceAll('DIR', cluster.dir)
    .split(' ');
  const run = start(args, '', { QUORATE_DIR: cluster.dir });
  const began = performance.now();
  const timer = setTimeout(() => run.kill('SIGKILL'), endsMs);
  const { code, stderr } = await run.ended.finally(() => clearTimeout(timer));
  t.log(`${Math.round((performance.now() - began) / 1000)} s, code ${code}: ${words}`);
  t.true(code !== null && !stderr.includes('bug in quorate'), `${words}: ${code} ${stderr}`);
}

/** What accepts connections and is no member. */
const servers: readonly (readonly [does: string, server: () => Server])[] = [
  ['says nothing', () => createServer((socket) => socket.on('error', () => {}).resume())],
  [
    'sends a byte now and then',
    () =>
      createServer((socket) => {
        // The head of a TLS record that is announced as long, then its bytes one by one.
        socket
          .on('error', () => {})
          .resume()
          .write(Buffer.of(0x16, 0x03, 0x03, 0x3f, 0xff));
        const drip = setInterval(() => socket.write(Buffer.of(0)), 200);
        socket.on('close', () => clearInterval(drip));
      }),
  ],
];

for (const [does, server] of servers) {
  test(`no command hangs if a server ${does}`, async (t) => {
    const cluster = await appliedCluster(t);
    const listening = server().listen(cluster.members[0]?.clientPort, '127.0.0.1');
    t.teardown(() => listening.close());
    await once(listening, 'listening');
    await Promise.all([...commands, joining].map((words) => ends(t, cluster, words)));
  });
}
