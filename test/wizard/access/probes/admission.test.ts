import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { type ConnectionFailure, connectionFailureOf } from '#cluster';
import { type AdmissionTarget, isAdmitted, noCertificate } from '../../../../wizard/access/probes/admission.ts';
import type { Member } from '../../../../wizard/plan/plan.ts';
import { testAuthority } from '../../../support/certificates.ts';
import { freePort } from '../../../support/ports.ts';

/** A gRPC server that requires client certificates, behind a proxy that closes the connections with these numbers. */
async function proxiedMember(t: ExecutionContext, closes: (count: number) => boolean = () => false) {
  const authority = await testAuthority(t);
  const { cert, key } = await authority.server(['127.0.0.1']);
  const pair = { cert_chain: Buffer.from(cert), private_key: Buffer.from(key) };
  const credentials = ServerCredentials.createSsl(Buffer.from(authority.ca), [pair], true);
  const server = new Server();
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', credentials, (error, bound) => (error ? reject(error) : resolve(bound))),
  );
  const sockets: Socket[] = [];
  const proxy = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    if (closes(sockets.length)) socket.destroy();
    else pipeline(socket, connect(port, '127.0.0.1'), socket, () => {});
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    proxy.close();
    server.forceShutdown();
  });
  const at: AdmissionTarget = {
    member: { name: 'm1', host: '127.0.0.1', clientPort: (proxy.address() as AddressInfo).port } as Member,
    tls: await authority.client('root'),
    call: { signal: new AbortController().signal, timeoutMs: 30_000 },
  };
  return { at, valid: await authority.client('app') };
}

const failureOf = async (t: ExecutionContext, probe: Promise<boolean>): Promise<ConnectionFailure | undefined> =>
  connectionFailureOf(await t.throwsAsync(probe));

test("the admission probe tells a valid certificate from another CA's, and from none", async (t) => {
  const { at, valid } = await proxiedMember(t);
  const { cert, key } = await (await testAuthority(t)).client('app');
  t.true(await isAdmitted(at, valid));
  t.false(await isAdmitted(at, { cert, key }));
  t.false(await isAdmitted(at, noCertificate));
});

test('a connection that a proxy closes once is no rejection', async (t) => {
  const { at, valid } = await proxiedMember(t, (count) => count === 1);
  t.true(await isAdmitted(at, valid));
});

test('closed connections are no rejection while a new valid one is closed too', async (t) => {
  const { at, valid } = await proxiedMember(t, (count) => count > 1);
  t.true(await isAdmitted(at, at.tls));
  t.is(await failureOf(t, isAdmitted(at, valid)), 'closed');
});

test('a member that is down or not trusted has rejected nothing', async (t) => {
  const { at, valid } = await proxiedMember(t);
  const down = { ...at, member: { ...at.member, clientPort: await freePort() } };
  t.is(await failureOf(t, isAdmitted(down, valid)), 'refused');
  const { ca } = await testAuthority(t);
  t.is(await failureOf(t, isAdmitted(at, { ...valid, ca })), 'server-untrusted');
});
