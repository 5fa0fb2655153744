// A provider that signs one account in at once, and deviates from the standard as large providers are documented to.
// provider.ts runs a real one, which does not.

import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { localCertificate } from '../company-ca.ts';

type Fields = Readonly<Record<string, string | undefined>>;
type Reply = readonly [status: number, body: unknown];

export interface Behaviour {
  /** Of the ID token. */
  claims: Readonly<Record<string, unknown>>;
  userInfo?: Reply;
  /** The response to a refresh token, instead of new tokens. */
  refresh?: Reply;
  /** Refreshes of this subject fail with status 500, as those of a deleted user do at Dex. */
  failsFor?: string;
  omitsIdTokenAtRefresh?: boolean;
  /** Whether the authorization request gets a refresh token. */
  allowsOffline?: (request: Fields) => boolean;
  /** Starts a device flow, and then refuses the secret, as Entra ID does. */
  hasDeviceFlow?: boolean;
  wantsSecretInBody?: boolean;
}

const secret = 'gloas-a_b.c~d';

export async function imitatedProvider(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const { certificate, key } = localCertificate(folder, 'login');
  const secretFile = join(folder, 'secret');
  writeFileSync(secretFile, secret);
  const [port, pair] = [await freePort(), await generateKeyPair('RS256')];
  const issuer = `https://127.0.0.1:${port}`;
  const state: { behaviour: Behaviour; lastRequest: Fields } = { behaviour: { claims: {} }, lastRequest: {} };
  const grants = new Map<string, Fields>();
  const keep = (request: Fields): string => {
    const id = randomUUID();
    grants.set(id, request);
    state.lastRequest = request;
    return id;
  };

  async function tokens(fields: Fields, authorization = ''): Promise<Reply> {
    const { claims, refresh, omitsIdTokenAtRefresh, allowsOffline, wantsSecretInBody } = state.behaviour;
    // As GitLab does, it does not percent-decode the header.
    const sent = wantsSecretInBody ? fields.client_secret : atob(authorization.slice('Basic '.length)).split(':')[1];
    if (sent !== secret || fields.device_code !== undefined)
      return [401, { error: 'invalid_client', error_description: 'wrong secret' }];
    if (fields.refresh_token !== undefined && refresh !== undefined) return refresh;
    const request = grants.get(fields.code ?? fields.refresh_token ?? '');
    if (request === undefined) return [400, { error: 'invalid_grant' }];
    const sub = request.sub ?? String(claims.sub);
    if (sub === state.behaviour.failsFor) return [500, { error: 'server_error' }];
    const token = new SignJWT({ nonce: request.nonce, ...claims, sub }).setProtectedHeader({ alg: 'RS256' });
    const idToken = await token
      .setIssuer(issuer)
      .setAudience('quorate')
      .setIssuedAt()
      .setExpirationTime('5m')
      .sign(pair.privateKey);
    return [
      200,
      {
        token_type: 'Bearer',
        access_token: sub,
        refresh_token: allowsOffline?.(request) === false ? undefined : keep({ ...request, sub }),
        id_token: fields.refresh_token !== undefined && omitsIdTokenAtRefresh ? undefined : idToken,
      },
    ];
  }

  const pages: Readonly<Record<string, (fields: Fields, authorization?: string) => Reply | Promise<Reply>>> = {
    '/.well-known/openid-configuration': () => [
      200,
      {
        issuer,
        authorization_endpoint: `${issuer}/auth`,
        token_endpoint: `${issuer}/token`,
        userinfo_endpoint: `${issuer}/me`,
        jwks_uri: `${issuer}/keys`,
        device_authorization_endpoint: state.behaviour.hasDeviceFlow && `${issuer}/device`,
        code_challenge_methods_supported: ['S256'],
        scopes_supported: ['openid', 'profile', 'email'],
      },
    ],
    '/keys': async () => [200, { keys: [await exportJWK(pair.publicKey)] }],
    '/auth': (fields) => [302, `${fields.redirect_uri}?state=${fields.state}&code=${keep(fields)}`],
    '/device': (fields) => [
      200,
      {
        device_code: keep(fields),
        user_code: 'ABCD',
        verification_uri: `${issuer}/enter`,
        expires_in: 60,
        interval: 1,
      },
    ],
    '/me': (_fields, authorization = '') =>
      state.behaviour.userInfo ?? [200, { sub: authorization.slice('Bearer '.length) }],
    '/token': tokens,
  };
  const server = createServer(
    { cert: readFileSync(certificate), key: readFileSync(key) },
    async (request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '/', issuer);
      const fields = Object.fromEntries([...searchParams, ...new URLSearchParams(await text(request))]);
      const [status, body] = (await pages[pathname]?.(fields, request.headers.authorization)) ?? [404, {}];
      if (status === 302) response.writeHead(status, { location: String(body) }).end();
      else if (typeof body === 'string') response.writeHead(status, { 'content-type': 'text/html' }).end(body);
      else
        response
          .writeHead(status, {
            'content-type': 'application/json',
            ...(status === 401 && { 'www-authenticate': 'Basic realm="login"' }),
          })
          .end(JSON.stringify(body));
    },
  );
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return {
    state,
    settings: { issuer, clientId: 'quorate', secretFile, caFile: certificate, roles: { dev: ['writer'] } },
  };
}
