import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import test from 'ava';
import { guardUrl } from './support/network-guard.ts';
import { execute } from './support/programs.ts';

/** Runs a module under the guard, and returns what it prints. */
async function guarded(script: string): Promise<string> {
  const env = { ...process.env, NODE_OPTIONS: `--import=${await guardUrl()}` };
  const { stdout } = await execute(process.execPath, ['--input-type=module', '--eval', script], { env });
  return stdout.trim();
}

// These are reserved for documentation, so no machine is contacted if the guard fails.
const refusals: Readonly<Record<string, string>> = {
  'net.connect(2379, "192.0.2.1")': 'connect ENETUNREACH 192.0.2.1:2379',
  'new net.Socket().connect(2379, "2001:db8::1")': 'connect ENETUNREACH 2001:db8::1:2379',
  // A booted server's private address, from outside its network.
  'net.connect(2379, "fd78::11")': 'connect ENETUNREACH fd78::11:2379',
  'tls.connect({ host: "192.0.2.1", port: 2379 })': 'connect ENETUNREACH 192.0.2.1:2379',
  'https.get("https://192.0.2.1")': 'connect ENETUNREACH 192.0.2.1:443',
  'http2.connect("https://m1.example:2379")': 'getaddrinfo EAI_AGAIN m1.example',
};
const imports = ['net', 'tls', 'https', 'http2'].map((name) => `import ${name} from 'node:${name}';`).join('');

test('the guard refuses connections to other machines', async (t) => {
  for (const [call, message] of Object.entries(refusals)) {
    // The stack shows that the error is the guard's, and not that of a machine without a network.
    const report = '({ message, stack }) => console.log(message, stack.includes("own-hosts.js"))';
    t.is(await guarded(`${imports} ${call}.on('error', ${report});`), `${message} true`, call);
  }
});

test('the guard keeps names from the DNS servers', async (t) => {
  const output = await guarded(`
    import { getServers, lookup } from 'node:dns/promises';
    console.log(await lookup('m1.example').catch(({ stack }) => stack.includes('own-hosts.js')), ...getServers());`);
  t.is(output, 'true 127.0.0.1:9');
});

test('the guard allows connections to this machine', async (t) => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  for (const host of ['127.0.0.1', 'localhost'])
    t.is(await guarded(`${imports} net.connect(${port}, '${host}').pipe(process.stdout);`), 'hello', host);
});
