import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Server, Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { sendRequest } from '../../../wizard/util/http.ts';
import { CompanyPki } from '../../support/company-pki.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { requires } from '../../support/required-tools.ts';

async function listen(t: ExecutionContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('a request without TLS has to be allowed, and a response has a size limit', async (t) => {
  const url = `http://${await listen(
    t,
    createServer((_, response) => response.end('four')),
  )}`;
  await t.throwsAsync(sendRequest(url, { maxResponseBytes: 4 }), { code: 'ERR_INVALID_PROTOCOL' });
  t.is(String((await sendRequest(url, { maxResponseBytes: 4, isPlainAllowed: true })).body), 'four');
  await t.throwsAsync(sendRequest(url, { maxResponseBytes: 3, isPlainAllowed: true }), { message: /too large/ });
});

test('a proxy that does not respond is given up, and its connection is closed', async (t) => {
  const server = createServer().on('connect', (_, socket: Socket) => socket.resume().on('end', () => socket.destroy()));
  const closed = once(server, 'connection').then(([socket]) => once(socket, 'close'));
  const address = await listen(t, server);
  const options = { proxy: `http://${address}`, maxResponseBytes: 1, responseTimeoutMs: 500 };
  await t.throwsAsync(sendRequest(`https://${address}`, options), { message: 'no response within 0.5 s' });
  await closed;
});

test("a proxy's refusal is returned, without a check of the server", async (t) => {
  const proxy = createServer().on('connect', (_, socket: Socket) => socket.end('HTTP/1.1 407 Sign in\r\n\r\n'));
  const address = await listen(t, proxy);
  const options = { proxy: `http://${address}`, maxResponseBytes: 1, checkPeer: () => new Error('checked') };
  t.like(await sendRequest(`https://${address}`, options), { status: 407 });
});

requires('openssl').test('nothing is sent to a server that the check rejects, with or without a proxy', async (t) => {
  const pki = new CompanyPki(temporaryFolder(t));
  pki.issue('server');
  const paths: (string | undefined)[] = [];
  const keys = { cert: readFileSync(pki.path('server.crt')), key: readFileSync(pki.path('server.key')) };
  const server = createTlsServer(keys, ({ url }, response) => response.end(String(paths.push(url))));
  const tunnel = createServer().on('connect', (_, socket: Socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    server.emit('connection', socket);
  });
  const url = `https://${await listen(t, server)}`;
  for (const proxy of [false, `http://${await listen(t, tunnel)}`] as const) {
    const options = { proxy, rejectUnauthorized: false, maxResponseBytes: 1 };
    const rejected = sendRequest(`${url}/rejected`, { ...options, checkPeer: () => new Error('another key') });
    await t.throwsAsync(rejected, { message: 'another key' });
    const checkPeer = (der?: Buffer) =>
      der?.equals(new X509Certificate(keys.cert).raw) ? undefined : new Error('no handshake yet');
    await sendRequest(`${url}/accepted`, { ...options, checkPeer });
  }
  t.deepEqual(paths, ['/accepted', '/accepted']);
});
