import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { tryConnect } from '../../../wizard/members/client/transport.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { eventually } from '../../support/wait.ts';
import { localCertificate } from './company-ca.ts';

/**
 * nginx with a certificate of its own, which passes /etcd/ on as docs/how-to/portal.md says.
 * @returns the portal's URL there
 */
export async function behindNginx(
  t: ExecutionContext,
  upstream: string,
): Promise<{ url: string; certificate: string }> {
  const [folder, port] = [temporaryFolder(t), await freePort()];
  const { certificate, key } = localCertificate(folder, 'site');
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${folder};`);
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid ${folder}/pid; events {}
http {
  access_log off; ${paths.join(' ')}
  server {
    listen 127.0.0.1:${port} ssl; ssl_certificate ${certificate}; ssl_certificate_key ${key};
    location /etcd/ {
      proxy_pass ${upstream.replace('localhost', '127.0.0.1')};
      proxy_set_header X-Forwarded-For $remote_addr;
    }
  }
}
`,
  );
  const nginx = spawn('nginx', ['-c', join(folder, 'nginx.conf'), '-e', 'stderr'], { stdio: 'ignore' });
  const ended = once(nginx, 'exit');
  t.teardown(() => nginx.kill() && ended);
  await eventually(
    'nginx listens',
    async () => (await tryConnect({ host: '127.0.0.1', port }, 1_000)) === 'open' || undefined,
  );
  return { url: `https://localhost:${port}/etcd/`, certificate };
}
