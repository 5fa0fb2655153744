import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test from 'ava';
import { downloadNode } from '../../../wizard/packaging/downloads.js';
import { temporaryFolder } from '../../certificates.js';

test('a downloaded Node.js is verified, and then kept for runs without a network', async (t) => {
  let content = 'changed on its way';
  const sums = `${hash('sha256', 'genuine')}  node-v24.1.0-linux-arm64.tar.gz\n`;
  const server = createServer((request, response) => response.end(request.url?.endsWith('.txt') ? sums : content));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  process.env.NODEJS_ORG_MIRROR = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  process.env.XDG_CACHE_HOME = await temporaryFolder(t);
  const options = { signal: AbortSignal.timeout(60_000), progress: () => {} };
  const download = (version = '24.1.0') => downloadNode(version, 'arm64', options);

  await t.throwsAsync(download, { message: /does not have the checksum in SHASUMS256\.txt/ });
  content = 'genuine';
  await download();
  server.close().closeAllConnections();
  t.is(await readFile(await download(), 'utf8'), 'genuine');
  await t.throwsAsync(download('24.2.0'), { message: /^can't download http:/ });
});
