import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { engineOfRow } from '../../support/engines.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { canWrite, copyKit, exits } from '../../support/kit-copies.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { execute } from '../../support/programs.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { createHierarchy, signRequest } from './ca-hierarchy.ts';
import { runUnderCa } from './ca-trial.ts';
import { detailVariants, productVariants, qualifiedSubordination, windowsVariant } from './ca-variants.ts';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl');

for (const [row, variant] of productVariants.entries())
  test(`etcdctl connects under the CA of ${variant.name}`, (t) => runUnderCa(t, variant, engineOfRow(row)));

// The long suite starts a member for each of the other variants.
test('each variant of a CA that does not work is refused with its reason', async (t) => {
  for (const { name, refusal, ...hierarchy } of detailVariants) {
    if (refusal === undefined) continue;
    const folder = temporaryFolder(t);
    const { certificate, key, issuers } = createHierarchy(folder, hierarchy);
    const dir = join(folder, 'quorate');
    const { code, stderr } = await runHere(['cert', 'ca-import', certificate, key, '--root', issuers, '--dir', dir]);
    t.regex(stderr, refusal, name);
    t.is(code, 1, name);
  }
});

test('init, adopt and a rotation refuse the same CA as an import', async (t) => {
  const cluster = await plannedCluster(t);
  const folder = temporaryFolder(t);
  const { certificate, key, issuers } = createHierarchy(folder, qualifiedSubordination);
  const chain = join(folder, 'chain.crt');
  writeFileSync(chain, readFileSync(certificate, 'utf8') + readFileSync(issuers, 'utf8'));
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const newDir = join(folder, 'new');
  await exits(t, cluster, 0, 'apply');
  for (const words of [
    ['init', '--yes', '--ca-cert', chain, '--ca-key', key, '--dir', newDir],
    ['adopt', '--endpoints', endpoint, '--cacert', chain, '--ca-key', key, '--dir', newDir],
    ['cert', 'rotate-ca', '--cert', certificate, '--key', key, '--root', issuers],
  ]) {
    const { code, stderr } = await cluster.run(words);
    t.regex(stderr, qualifiedSubordination.refusal, words[0]);
    t.not(code, 0);
  }
  t.false(existsSync(join(newDir, 'pki')) || existsSync(cluster.at('pki-next')));
});

test('the hint of init for an encrypted PKCS#12 file works', async (t) => {
  const folder = temporaryFolder(t);
  const { certificate, key, issuers } = createHierarchy(folder, windowsVariant);
  const [file, dir] = [join(folder, 'ca.p12'), join(folder, 'new')];
  const contents = ['-in', certificate, '-inkey', key, '-certfile', issuers];
  await execute('openssl', ['pkcs12', '-export', ...contents, '-out', file, '-passout', 'pass:short']);
  const { stderr } = await quorate(['init', '--yes', '--ca-cert', file, '--dir', dir]);
  const [, words = ''] = /quorate (cert ca-import .*?);/.exec(stderr) ?? [];
  t.like(await quorate(words.split(' '), '', { NAME: 'short' }), { code: 0 }, stderr);
  t.true(existsSync(join(dir, 'pki/ca.key')));
});

test('a signed request is checked as the first CA, as its renewal and as its successor', async (t) => {
  const cluster = await plannedCluster(t, { engine: 'etcd' });
  const folder = temporaryFolder(t);
  const { issuers } = createHierarchy(folder, windowsVariant);
  const request = async (): Promise<string> => (await exits(t, cluster, 0, 'cert', 'ca-request')).stdout.trim();
  const install = async (csr: string): Promise<void> => {
    const wrong = signRequest(folder, csr, 'wrong', 'root', qualifiedSubordination.issuing);
    const { stderr } = await exits(t, cluster, 1, 'cert', 'ca-install', wrong, '--root', issuers);
    t.regex(stderr, qualifiedSubordination.refusal);
    const signed = signRequest(folder, csr, 'signed', 'root', windowsVariant.issuing);
    await exits(t, cluster, 0, 'cert', 'ca-install', signed, '--root', issuers);
  };
  const first = join(folder, 'first.csr');
  copyFileSync(await request(), first);
  await install(first);
  await install(first);
  await exits(t, cluster, 0, 'apply');
  await exits(t, cluster, 0, 'up', '-d');
  t.true(await canWrite(cluster, copyKit(cluster, 'app')));
  await install(await request());
  await exits(t, cluster, 0, 'cert', 'rotate-ca');
  t.true(await canWrite(cluster, copyKit(cluster, 'app')));
});
