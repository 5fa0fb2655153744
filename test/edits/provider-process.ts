// node provider-process.ts SETTINGS: OIDC providers, and an HTTP proxy in front of them, on the administrator's
// machine.

import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer as createProxy } from 'node:http';
import { createServer } from 'node:https';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { Provider } from 'oidc-provider';

export interface ProviderSettings {
  readonly address: string;
  /** The name is also the client ID. `files` is the path of the .crt, .key and .secret files. */
  readonly providers: readonly { readonly name: string; readonly port: number; readonly files: string }[];
  readonly proxyPort: number;
  readonly callback: string;
  readonly signingKey: object;
  /** Gets a line for each tunnel and each token request. */
  readonly log: string;
}

const { address, providers, proxyPort, callback, signingKey, log }: ProviderSettings = JSON.parse(
  process.argv[2] ?? '',
);

for (const { name, port, files } of providers) {
  const provider = new Provider(`https://${address}:${port}`, {
    clients: [{ client_id: name, client_secret: readFileSync(`${files}.secret`, 'utf8'), redirect_uris: [callback] }],
    jwks: { keys: [signingKey] },
    claims: { openid: ['sub', 'preferred_username', 'email', 'email_verified', 'groups', 'teams', 'units', 'clubs'] },
    cookies: { keys: ['only for this test'] },
    // An account's ID encodes its claims.
    findAccount: async (_context, id) => ({
      accountId: id,
      claims: () => ({ ...JSON.parse(Buffer.from(id, 'base64url').toString()), sub: id }),
    }),
  });
  const server = createServer({ cert: readFileSync(`${files}.crt`), key: readFileSync(`${files}.key`) });
  server.on('request', ({ url, headers }) => {
    if (url === '/token') appendFileSync(log, `secret in the ${headers.authorization ? 'header' : 'body'}\n`);
  });
  server.on('request', provider.callback());
  await once(server.listen(port, address), 'listening');
}

const proxy = createProxy().on('connect', ({ url }, socket) => {
  const target = providers.find(({ port }) => url === `${address}:${port}`);
  if (target === undefined) return void socket.destroy();
  appendFileSync(log, `tunnel to ${target.name}\n`);
  socket.write('HTTP/1.1 200 OK\r\n\r\n');
  pipeline(socket, connect(target.port, address), socket, () => {});
});
await once(proxy.listen(proxyPort, address), 'listening');
process.on('disconnect', () => process.exit());
process.send?.('listening');
