import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import test, { type ExecutionContext } from 'ava';
import { ClusterError, type ConnectionFailure, connectionFailureOf } from '#cluster';
import { type AdmissionTarget, isAdmitted, noCertificate } from '../../../../wizard/access/probes/admission.ts';
import { findBorrowedUser } from '../../../../wizard/access/probes/gateway-user.ts';
import type { ProbedMember } from '../../../../wizard/access/probes/members.ts';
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

/** These cases are decided without root's client. */
const askGateway = (at: AdmissionTarget, { cert, key }: { cert: string; key: string }) =>
  findBorrowedUser(at as ProbedMember, { cert, key });

test('a port without a gateway, or one that rejects the certificate, lends no user, but a closed port may', async (t) => {
  const { at, valid } = await proxiedMember(t);
  t.is(await askGateway(at, valid), undefined);
  t.is(await askGateway(at, await (await testAuthority(t)).client('')), undefined);
  const down = { ...at, member: { ...at.member, clientPort: await freePort() } };
  await t.throwsAsync(askGateway(down, valid), { instanceOf: ClusterError });
});

const gatewayResponses = {
  'asks for a user': ['safe', 400, { code: 3, message: 'etcdserver: user name is empty' }],
  'is disabled': ['safe', 404, {}],
  "can't connect to its member": ['safe', 503, { code: 14, message: 'connection closed' }],
  'has no leader': ['unknown', 503, { code: 14, message: 'etcdserver: no leader' }],
  'is overloaded': ['unknown', 429, { code: 8, message: 'etcdserver: too many requests' }],
  'does not respond': ['unknown'],
} as const;

for (const [title, [expected, status, body]] of Object.entries(gatewayResponses))
  test(`a gateway that ${title} is ${expected}`, async (t) => {
    const authority = await testAuthority(t);
    const server = createSecureServer({ ...(await authority.server()), allowHTTP1: true }, (_, response) => {
      if (status !== undefined) response.writeHead(status).end(JSON.stringify(body));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.teardown(() => void server.close());
    const member = { name: 'm1', host: '127.0.0.1', clientPort: (server.address() as AddressInfo).port } as Member;
    const call = { signal: new AbortController().signal, timeoutMs: status === undefined ? 100 : 30_000 };
    const asked = askGateway({ member, tls: await authority.client('root'), call }, await authority.client(''));
    if (expected === 'safe') t.is(await asked, undefined);
    else await t.throwsAsync(asked, { instanceOf: ClusterError });
  });
