// What the setup does about the limits of a company's CA and of certificates. No member is started.

import { X509Certificate } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { exits } from '../../support/kit-copies.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';

const { test } = requires('openssl');

function setUp(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const dir = join(folder, 'dir');
  const site = { run: (args: readonly string[]) => runHere([...args, '--dir', dir]) };
  const run = async (...args: readonly string[]): Promise<string> => {
    const { stdout, stderr } = await exits(t, site, 0, ...args);
    return stdout + stderr;
  };
  return { dir, pki: new CompanyPki(join(folder, 'company')), run };
}

for (const [days, warning, summary] of [
  [32, /^warning: Quorate CA expires in 32 days/m, /valid until \S+, when the CA expires/],
  [365, /^(?![\s\S]*warning)/, /people: 1 year/],
] as const)
  test(`ca-install and the summary of init, for a CA of ${days} days`, async (t) => {
    const { dir, pki, run } = setUp(t);
    await run('cert', 'ca-request');
    const signed = pki.sign(join(dir, 'pki/ca.csr'), 'signed', { days, constraints: '' });
    t.regex(await run('cert', 'ca-install', signed, '--root', pki.path('root.crt')), warning);
    t.regex(await run('init', 'm1=10.0.0.1', '--files-only', '--yes'), summary);
  });

for (const [above, own, expected] of [
  [2, 0, /\): Low needs pathlen:1$/m],
  [1, 1, /\): High needs pathlen:2$/m],
  [1, 0, /\): Low needs pathlen:1, and High needs pathlen:2$/m],
] as const)
  test(`the CA that rules out the portal is named: pathlen:${own} below pathlen:${above}`, async (t) => {
    const { pki, run } = setUp(t);
    pki.issue('high', { commonName: 'High', pathLength: above, constraints: '' });
    pki.issue('low', { commonName: 'Low', pathLength: own, constraints: '', issuer: 'high' });
    appendFileSync(pki.path('low.crt'), readFileSync(pki.path('high.crt')));
    const files = [pki.path('low.crt'), pki.path('low.key'), '--root', pki.path('root.crt')];
    t.regex(await run('cert', 'ca-import', ...files), expected);
  });

test("a member's name that is no host name is left out of its certificates", async (t) => {
  const { dir, run } = setUp(t);
  await run('init', 'etcd-10.0.0.1=10.0.0.1', '--engine', 'etcd', '--files-only', '--yes');
  await run('cert', 'issue', 'server', 'etcd-10.0.0.1');
  await run('cert', 'verify');
  for (const path of ['members/etcd-10.0.0.1/etc/quorate/server.crt', 'issued/server/etcd-10.0.0.1.crt']) {
    const { subjectAltName = '' } = new X509Certificate(readFileSync(join(dir, path)));
    t.regex(subjectAltName, /^DNS:localhost(, IP Address:[^,]+){3}$/);
  }
});
