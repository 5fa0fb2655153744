import { once } from 'node:events';
import { join } from 'node:path';
import { connect, createServer, type TLSSocket } from 'node:tls';
import test from 'ava';
import { silentLogger } from '../../../cluster/logger.ts';
import { TlsAdmissionControl } from '../../../cluster/tls/admission.ts';
import { cachePeerChains } from '../../../cluster/tls/certificate-id.ts';
import { TlsMaterial } from '../../../cluster/tls/material.ts';
import { contentsOf, folderOf, issue, issueAuthority, makeAuthority } from './certificates.ts';
import { Revocations } from './revocations.ts';

test('a certificate chain that Node has lost is detected and refused, and kept from then on', async (t) => {
  const folder = folderOf(t);
  const authority = makeAuthority(folder);
  const between = { cert: join(folder, 'between.crt'), key: join(folder, 'between.key') };
  issueAuthority(folder, authority, between);
  const leaf = issue(folder, between, { name: 'leaf' });
  const revocations = new Revocations(folder, authority);
  const crl = join(folder, 'ca.crl');
  revocations.revoke(between.cert);
  revocations.write(crl);
  const material = new TlsMaterial({ ...issue(folder, authority, { name: 'server' }), crl }, { logger: silentLogger });
  const server = createServer({ ...material.options, requestCert: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  let lost = 0;
  const onLostChain = (): void => {
    lost += 1;
    cachePeerChains(server);
  };
  const admission = new TlsAdmissionControl({ material, rules: {}, logger: silentLogger, onLostChain });
  t.teardown(() => {
    admission.close();
    material.close();
    server.close();
  });
  const ca = contentsOf({ ...leaf, ca: authority.cert }).ca;
  const reasonFor = async (cert: string): Promise<string | undefined> => {
    const client = connect({ port, host: '127.0.0.1', ...contentsOf(leaf), cert, ca }).on('error', () => {});
    const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
    // Some versions of Node lose the issuers after the handshake (nodejs/node#65579). This imitates it on all versions.
    const { issuerCertificate: _, ...leafOnly } = socket.getPeerCertificate(true);
    socket.getPeerCertificate = (() => leafOnly) as TLSSocket['getPeerCertificate'];
    const refusal = await admission.decide(socket);
    client.destroy();
    return refusal?.reason;
  };
  const chain = contentsOf(leaf).cert + contentsOf({ ...leaf, cert: between.cert }).cert;
  t.is(await reasonFor(chain), 'the issuers of its certificate are unknown');
  t.is(await reasonFor(chain), 'a CA of its certificate was revoked');
  t.is(lost, 1);
});
