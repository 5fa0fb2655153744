import { once } from 'node:events';
import { appendFileSync, createReadStream, readdirSync, symlinkSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { includedImage, includedRelease } from '../../../../wizard/members/packaging/included.ts';
import { defaultNodeVersion } from '../../../../wizard/members/packaging/node-versions.ts';
import { choosePlatform } from '../../../../wizard/members/packaging/platform.ts';
import type { InstalledRelease, ReleaseRequest } from '../../../../wizard/members/packaging/release.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import { version } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { oldNodeVersion, writeNodeMirror } from './node-mirror.ts';

/** Newer than any Node.js 26 that runs this test. */
const patched: InstalledRelease = { id: '/opt/quorate/patched', version: version(), nodeVersion: '26.999.0' };

/** A request for a cluster whose lost hosts had `patched`, with a mirror that has its Node.js unless `respond` is given. */
async function setUp(t: ExecutionContext, respond?: RequestListener) {
  const folder = temporaryFolder(t);
  const cache = temporaryFolder(t);
  writeNodeMirror(folder, patched.nodeVersion, '/bin/true');
  const requested: (string | undefined)[] = [];
  const server = createServer(
    respond ?? (({ url = '' }, response) => createReadStream(join(folder, url)).pipe(response)),
  );
  server.on('request', ({ url }) => requested.push(url));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close().closeAllConnections());
  process.env.NODEJS_ORG_MIRROR = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  process.env.XDG_CACHE_HOME = cache;
  const warnings: string[] = [];
  const request: ReleaseRequest = {
    architecture: undefined,
    service: 'quorate',
    lastNodeVersion: patched.nodeVersion,
    signal: new AbortController().signal,
    downloads: new Downloads(),
    say: () => {},
    progress: () => {},
    warn: (text) => void warnings.push(text),
  };
  return { folder, cache, request, requested, warnings };
}

test.serial("releases and images get a newer Node.js than this machine's, without npm", async (t) => {
  const { request, warnings, cache } = await setUp(t);
  const { PATH } = process.env;
  t.teardown(() => void Object.assign(process.env, { PATH }));
  process.env.PATH = cache;
  for (const build of [includedRelease, includedImage]) {
    const { nodeVersion, id } = await build(request);
    t.is(nodeVersion, patched.nodeVersion);
    t.not(id, patched.id);
  }
  t.deepEqual(warnings, []);
});

test.serial("a silent mirror is asked once, and this machine's Node.js stands in", async (t) => {
  const { request, requested, warnings } = await setUp(t, () => {});
  for (const build of [includedRelease, includedImage]) t.is((await build(request)).nodeVersion, process.versions.node);
  t.is(requested.length, 1);
  t.regex(warnings.join('\n'), /without Node\.js 26\.999\.0.*no response within 5 s.*--node FILE/);
});

test.serial('a download that breaks off is not kept, and is an error if its version was named', async (t) => {
  const { request, cache } = await setUp(t, ({ url }, response) => {
    if (url?.endsWith('.txt')) response.end();
    else response.writeHead(200, { 'content-length': 100 }).write('half', () => response.destroy());
  });
  t.is((await choosePlatform(request)).nodeVersion, process.versions.node);
  await t.throwsAsync(choosePlatform({ ...request, node: defaultNodeVersion }), { message: /^can't download/ });
  t.deepEqual(readdirSync(cache), []);
});

test.serial("a Node.js with a wrong checksum is an error, although this machine's could stand in", async (t) => {
  const { folder, request, cache } = await setUp(t);
  appendFileSync(join(folder, `v26.999.0/node-v26.999.0-linux-${process.arch}.tar.gz`), 'changed');
  await t.throwsAsync(choosePlatform(request), { message: /does not have the checksum/ });
  t.deepEqual(readdirSync(cache), []);
});

test.serial('an outdated Node.js that is named is installed with a warning', async (t) => {
  const { folder, request, warnings } = await setUp(t);
  writeNodeMirror(folder, oldNodeVersion, '/bin/true');
  t.is((await includedRelease({ ...request, node: oldNodeVersion })).nodeVersion, oldNodeVersion);
  t.deepEqual(warnings, [`the release has the outdated Node.js ${oldNodeVersion}; use ${defaultNodeVersion}`]);
});

test.serial('a Node.js whose minor version is too old is refused', async (t) => {
  const { folder, request } = await setUp(t);
  writeNodeMirror(folder, '26.14.0', '/bin/true');
  await t.throwsAsync(includedRelease({ ...request, node: '26.14.0' }), { message: /26\.14\.0 is older than 26\.15/ });
});

test.serial('a binary is accepted as Node.js only if it is the running one, also through a link', async (t) => {
  const { folder, request } = await setUp(t);
  const link = join(folder, 'node');
  symlinkSync(process.execPath, link);
  t.is((await choosePlatform({ ...request, node: link })).nodeVersion, process.versions.node);
  await t.throwsAsync(choosePlatform({ ...request, node: '/bin/true' }), { message: /only an archive is accepted/ });
});
