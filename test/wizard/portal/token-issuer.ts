import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { ExecutionContext } from 'ava';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { localCertificate } from './company-ca.ts';

/** Publishes a key as CI platforms do. They have no sign-in, so this is all of their protocol. */
export async function tokenIssuer(t: ExecutionContext) {
  const { certificate, key } = localCertificate(temporaryFolder(t), 'ci');
  const [port, pair] = [await freePort(), await generateKeyPair('RS256')];
  const issuer = `https://127.0.0.1:${port}`;
  const keys = [await exportJWK(pair.publicKey)];
  const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, ({ url }, response) =>
    response.end(JSON.stringify(url === '/keys' ? { keys } : { issuer, jwks_uri: `${issuer}/keys` })),
  );
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  const claims = { iss: issuer, aud: 'demo', sub: 'job', repository: 'example/shop', ref: 'refs/tags/v1' };
  const sign = (changed: object = {}, signer = pair.privateKey): Promise<string> =>
    new SignJWT({ ...claims, jti: crypto.randomUUID(), exp: Math.floor(Date.now() / 1000) + 300, ...changed })
      .setProtectedHeader({ alg: 'RS256' })
      .sign(signer);
  return { issuer, caFile: certificate, claims, sign };
}
