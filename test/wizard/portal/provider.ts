import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { Provider } from 'oidc-provider';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import type { SignInOfTest } from './portal.ts';

/** Somebody in the company's directory. */
interface Employee {
  readonly name?: string;
  readonly groups: readonly string[];
  /** Whether the provider gives no refresh token. */
  readonly once?: true;
}

/** A real OpenID Connect provider on this machine. Whoever is in `directory`, by id, signs in with any password. */
export interface TestProvider {
  readonly directory: Map<string, Employee>;
  readonly signIn: SignInOfTest;
  /** Stops to listen, until it is called again. */
  toggle(): Promise<void>;
}

interface GivenCode {
  readonly accountId: string;
  readonly scopes: ReadonlySet<string>;
}

const clientSecret = 'a secret: with +%& signs';

/** @param hasSecret - whether the portal identifies itself with a secret, or is a public client */
export async function runningProvider(
  t: ExecutionContext,
  hasSecret: boolean,
  fixedPort?: number,
): Promise<TestProvider> {
  const folder = temporaryFolder(t);
  const [certificate, key, secretFile] = ['provider.crt', 'provider.key', 'client.secret'].map((file) =>
    join(folder, file),
  ) as [string, string, string];
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '2',
      '-subj',
      '/CN=login',
      '-addext',
      'subjectAltName=IP:127.0.0.1',
      '-keyout',
      key,
      '-out',
      certificate,
    ],
    { stdio: 'pipe' },
  );
  writeFileSync(secretFile, `${clientSecret}\n`);
  const directory: TestProvider['directory'] = new Map();
  const port = fixedPort ?? (await freePort());
  const issuer = `https://127.0.0.1:${port}`;
  const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) });
  const toggle = async (): Promise<void> => {
    if (!server.listening) {
      await once(server.listen(port, '127.0.0.1'), 'listening');
      return;
    }
    const closed = once(server.close(), 'close');
    server.closeAllConnections();
    await closed;
  };
  const start = async (callback: string): Promise<void> => {
    const provider = new Provider(issuer, {
      clients: [
        {
          client_id: 'quorate',
          redirect_uris: [callback],
          ...(hasSecret ? { client_secret: clientSecret } : { token_endpoint_auth_method: 'none' }),
          grant_types: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
        },
      ],
      features: { deviceFlow: { enabled: true } },
      scopes: ['openid', 'offline_access', 'profile', 'email', 'groups'],
      claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
      rotateRefreshToken: true,
      // curl would drop the cookies of a provider whose clock is some hours behind.
      ttl: { Interaction: 7 * 86_400 },
      issueRefreshToken: async (_context: unknown, _client: unknown, code: GivenCode) =>
        code.scopes.has('offline_access') && directory.get(code.accountId)?.once !== true,
      cookies: { keys: ['only for this test'] },
      findAccount: async (_context, id) => {
        const employee = directory.get(id);
        if (employee === undefined) return undefined;
        const { name = id, groups } = employee;
        return { accountId: id, claims: () => ({ sub: id, preferred_username: name, groups }) };
      },
    });
    server.on('request', provider.callback());
    await toggle();
    t.teardown(toggle);
  };
  return {
    directory,
    toggle,
    signIn: {
      settings: {
        issuer,
        clientId: 'quorate',
        roles: { dev: ['writer'], ops: ['writer', 'root'] },
        ...(hasSecret ? { secretFile } : {}),
      },
      environment: { NODE_EXTRA_CA_CERTS: certificate },
      start,
    },
  };
}
