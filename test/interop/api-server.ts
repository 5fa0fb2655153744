// A real kube-apiserver on loopback. It does not load AVA, so that benchmarks can use it too.

import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../support/ports.ts';

export interface ApiServer {
  readonly url: string;
  /** Of an administrator. */
  readonly token: string;
  /** Exists once the server has started. */
  readonly caFile: string;
  stop(): Promise<void>;
}

interface Store {
  /** As `host:port`. */
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/**
 * Does not wait until it is ready.
 * @param folder - for its own files
 * @param wrapper - a command that runs it elsewhere
 */
export async function startApiServer(
  folder: string,
  store: Store,
  args: readonly string[] = [],
  wrapper: readonly string[] = [],
): Promise<ApiServer> {
  const [port, token] = [await freePort(), randomUUID()];
  const [key, tokens] = [join(folder, 'accounts.key'), join(folder, 'tokens.csv')];
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  writeFileSync(key, privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  writeFileSync(tokens, `${token},admin,1,system:masters\n`);
  const flags = Object.entries({
    'etcd-servers': store.endpoints.map((endpoint) => `https://${endpoint}`).join(),
    'etcd-cafile': store.ca,
    'etcd-certfile': store.cert,
    'etcd-keyfile': store.key,
    'cert-dir': folder,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'token-auth-file': tokens,
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
    'service-account-issuer': 'https://localhost',
  }).map(([name, value]) => `--${name}=${value}`);
  const [program = '', ...words] = [...wrapper, 'kube-apiserver', ...flags, ...args];
  const server = spawn(program, words, { stdio: 'ignore' });
  await once(server, 'spawn');
  const exited = once(server, 'exit');
  return {
    url: `https://127.0.0.1:${port}`,
    token,
    caFile: join(folder, 'apiserver.crt'),
    async stop() {
      server.kill('SIGKILL');
      await exited;
    },
  };
}
