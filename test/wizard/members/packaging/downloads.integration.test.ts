import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import test from 'ava';
import { installEtcdTools } from '../../../../wizard/members/engine/etcd-tools.ts';
import { defaultEtcdVersion } from '../../../../wizard/members/engine/etcd-versions.ts';
import { downloadNode, UnavailableError } from '../../../../wizard/members/packaging/downloads.ts';
import { downloadBytes } from '../../../../wizard/members/packaging/http.ts';
import { CompanyPki } from '../../../support/company-pki.ts';
import { acceptEtcd, engineFields } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { withMounts } from '../../../support/mounts.ts';
import { freePorts } from '../../../support/ports.ts';
import { execute } from '../../../support/programs.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { writeEtcdMirror } from './etcd-mirror.ts';

test.serial('a downloaded Node.js is verified, and then kept for runs without a network', async (t) => {
  let content = 'changed on its way';
  const sums = `${hash('sha256', 'genuine')}  node-v24.1.0-linux-arm64.tar.gz\n`;
  const server = createServer((request, response) => response.end(request.url?.endsWith('.txt') ? sums : content));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  process.env.NODEJS_ORG_MIRROR = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  process.env.XDG_CACHE_HOME = temporaryFolder(t);
  const options = { signal: AbortSignal.timeout(60_000), progress: () => {} };
  const download = (version = '24.1.0') => downloadNode(version, 'arm64', options);

  await t.throwsAsync(download, { message: /does not have the checksum in SHASUMS256\.txt/ });
  content = 'genuine';
  await download();
  server.close().closeAllConnections();
  t.is(await readFile(await download(), 'utf8'), 'genuine');
  await t.throwsAsync(download('24.2.0'), { message: /^can't download http:/ });
});

requires('openssl').serial("the hint for a mirror with a company's CA says how to trust it", async (t) => {
  const pki = new CompanyPki(temporaryFolder(t));
  pki.issue('mirror');
  const server = createHttpsServer({
    cert: await readFile(pki.path('mirror.crt')),
    key: await readFile(pki.path('mirror.key')),
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  process.env.NODEJS_ORG_MIRROR = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  process.env.XDG_CACHE_HOME = temporaryFolder(t);
  const download = downloadNode('24.1.0', 'arm64', { signal: AbortSignal.timeout(60_000), progress: () => {} });
  const { hint = '' } = await t.throwsAsync(download, { instanceOf: UnavailableError });
  t.regex(hint, /NODE_EXTRA_CA_CERTS/);
});

test("a proxy's redirect is not taken for the server's", async (t) => {
  const tunnels: (string | undefined)[] = [];
  const proxy = createServer().on('connect', ({ url }, socket) => {
    tunnels.push(url);
    socket.end('HTTP/1.1 302 Found\r\nLocation: https://other.invalid/\r\nContent-Length: 0\r\n\r\n');
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => proxy.close().closeAllConnections());
  process.env.https_proxy = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  await t.throwsAsync(downloadBytes('https://mirror.invalid/SHA256SUMS', AbortSignal.timeout(60_000)));
  t.deepEqual(tunnels, ['mirror.invalid:443']);
});

requires('etcd').test(
  'etcd is downloaded through a proxy and a redirect, and runs members on this machine',
  async (t) => {
    const folder = temporaryFolder(t);
    const version = engineFields('etcd').etcdVersion ?? defaultEtcdVersion;
    writeEtcdMirror(folder, version);
    const tunnels: (string | undefined)[] = [];
    const server = createServer(({ url = '' }, response) => {
      if (url.startsWith('/moved/')) response.writeHead(302, { location: url.replace('/moved', '') }).end();
      else if (existsSync(join(folder, url))) createReadStream(join(folder, url)).pipe(response);
      else response.writeHead(404).end();
    }).on('connect', ({ url }, socket) => {
      tunnels.push(url);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      server.emit('connection', socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.teardown(() => server.close().closeAllConnections());
    const environment = {
      PATH: folder,
      XDG_CACHE_HOME: join(folder, 'cache'),
      XDG_DATA_HOME: join(folder, 'data'),
      QUORATE_DIR: join(folder, 'quorate'),
      QUORATE_ETCD_MIRROR: 'http://me:secret@mirror.invalid/moved',
      HTTP_PROXY: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    };
    const run = (...args: readonly string[]) => execute(process.execPath, [main, ...args], { env: environment });
    await t.throwsAsync(run('init', '--etcd', '3.5.0', '--yes'), {
      message: /can't download http:\/\/mirror\.invalid\S+: HTTP status 404\nhint: check that version 3\.5\.0 exists/,
    });
    t.false(existsSync(environment.QUORATE_DIR));
    const { stdout } = await run('init', '--engine', 'etcd', '--for', 'coredns', '--dry-run', ...acceptEtcd());
    t.regex(stdout, /engine: etcd.*prefix: \/skydns\//s);
    t.deepEqual([...new Set(tunnels)], ['mirror.invalid:80']);

    server.close();
    const [clientPort, peerPort] = await freePorts(2);
    const answers = join(folder, 'answers.json');
    await writeFile(
      answers,
      JSON.stringify({
        version: 1,
        cluster: { name: 'demo', ...engineFields('etcd') },
        members: [{ name: 'm1', host: '127.0.0.1', clientPort, peerPort }],
      }),
    );
    Object.assign(process.env, {
      XDG_CACHE_HOME: environment.XDG_CACHE_HOME,
      XDG_DATA_HOME: environment.XDG_DATA_HOME,
      QUORATE_ETCD_MIRROR: environment.HTTP_PROXY,
    });
    await installEtcdTools(version, { signal: AbortSignal.timeout(60_000), progress: () => {} });
    t.teardown(() => run('down'));
    t.regex((await run('init', '--answers', answers)).stderr, /demo is healthy/);
  },
);

(requires('etcd').present ? withMounts() : requires('etcd')).test(
  'an etcd binary is accepted although the temporary folder is noexec',
  async (t) => {
    const folder = temporaryFolder(t);
    const module = new URL('../../../../wizard/members/packaging/etcd.ts', import.meta.url);
    const script = `import('${module}').then(({ readEtcd }) => readEtcd(process.argv[1], {})).then(({ version }) => version, ({ message }) => message).then(console.log)`;
    const shell =
      'mount -t tmpfs -o noexec none "$TMPDIR"; cp "$(command -v etcd)" "$TMPDIR"; for file in "$(command -v etcd)" "$TMPDIR/etcd"; do "$@" "$file"; done';
    const { stdout } = await execute('unshare', ['--mount', 'sh', '-ec', shell, 'sh', process.execPath, '-e', script], {
      env: { ...process.env, TMPDIR: folder },
    });
    t.regex(stdout, /^3\.\d+\.\d+\n.*\(noexec\)\n$/);
  },
);
