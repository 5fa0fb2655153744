import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import test from 'ava';
import { EtcdClient } from '#cluster';
import { findEtcdctlProxy, parseEndpoint, proxyForEndpoint } from '../../../cluster/client/endpoint.ts';

const proxy = 'http://ann:secret@proxy.example:3128';

const directly: readonly (readonly [host: string, noProxy: string])[] = [
  ...(['127.0.0.1', '127.9.9.9', 'localhost', '[::1]', '10.1.2.3', '192.168.0.9', '[fd00::1]'] as const).map(
    (host) => [host, ''] as const,
  ),
  ['db1.example', 'other, db1.example'],
  ['db1.example', '.example'],
  ['db1.example', 'db1.example:2379'],
  ['db1.example', '*'],
  ['203.0.113.7', '203.0.113.0/24'],
];
const byProxy: readonly (readonly [host: string, noProxy: string])[] = [
  ['db1.example', ''],
  ['db1.example', 'b1.example, db1.example:80,,'],
  ['203.0.113.7', '203.0.114.0/24,10.0.0.0/8'],
];

for (const variable of ['https_proxy', 'HTTPS_PROXY', 'grpc_proxy']) {
  test(`${variable} is used for remote endpoints, and not for local or excluded ones`, (t) => {
    const before = (host: string, exempt: string) =>
      proxyForEndpoint(parseEndpoint(`https://${host}:2379`, true), { [variable]: proxy, no_proxy: exempt });
    for (const [host, exempt] of directly) t.is(before(host, exempt), undefined, `${host} with ${exempt}`);
    for (const [host, exempt] of byProxy)
      t.like(
        before(host, exempt),
        { variable, url: 'http://proxy.example:3128', credentials: 'ann:secret' },
        `${host} with ${exempt}`,
      );
  });
}

test.serial('a proxy that does not respond is reported, with a way to bypass it', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  process.env.https_proxy = `http://127.0.0.1:${port}`;
  t.teardown(() => {
    delete process.env.https_proxy;
  });
  const client = EtcdClient.connect({ endpoints: ['http://db1.invalid:2379'] });
  t.teardown(() => client.close());
  const error = await t.throwsAsync(client.get('x'), {
    message: `http://db1.invalid:2379: by the proxy http://127.0.0.1:${port} (https_proxy): no connection`,
  });
  t.like(error, { hint: 'to reach it directly: export no_proxy=db1.invalid' });
});

test('a proxy that only etcdctl would use is named, without its password', (t) => {
  const endpoints = ['10.0.0.1', '10.0.0.2', '127.0.0.1', 'db1.example'].map((host) => `https://${host}:2379`);
  const found = findEtcdctlProxy(endpoints, { https_proxy: proxy, no_proxy: '10.0.0.2' });
  t.regex(
    `${found?.what}; ${found?.hint}`,
    /http:\/\/proxy\.example:3128 \(https_proxy\);.* add 10\.0\.0\.1 to no_proxy$/,
  );
  for (const environment of [{}, { grpc_proxy: proxy }, { https_proxy: proxy, NO_PROXY: '10.0.0.0/8' }])
    t.is(findEtcdctlProxy(endpoints, environment), undefined);
});

test('http_proxy is ignored, as by etcdctl', (t) => {
  t.is(proxyForEndpoint(parseEndpoint('https://db1.example:2379', true), { http_proxy: proxy }), undefined);
});

test.serial('the proxy in HTTPS_PROXY is asked for the endpoint, with its credentials', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  process.env.HTTPS_PROXY = `http://ann:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = EtcdClient.connect({ endpoints: ['https://db1.invalid:2379'] });
  delete process.env.HTTPS_PROXY;
  const failed = t.throwsAsync(client.get('x'));
  const [socket] = await once(server, 'connection');
  const request = String((await once(socket, 'data'))[0]);
  socket.destroy();
  server.close();
  await failed;
  client.close();
  t.regex(request, /^CONNECT db1\.invalid:2379 /);
  t.true(request.includes(`Basic ${btoa('ann:p@ss')}`), request);
});
