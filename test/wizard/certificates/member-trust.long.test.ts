// Under a company's root, members accept only the cluster's CAs and those of the plan.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { bothEngines } from '../../support/engines.ts';
import { atPort, etcdctlFor } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { canWrite, copyKit, exits, type KitCopy } from '../../support/kit-copies.ts';
import { type ClusterOptions, plannedCluster } from '../../support/local-cluster.ts';
import { freePort } from '../../support/ports.ts';
import { quorate, runHere } from '../../support/quorate.ts';
import { commitOf090, releasedMain } from '../../support/released.ts';
import { requires } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { eventually } from '../../support/wait.ts';
import { createOutsiders, issueLeaf } from './company-clients.ts';

const { serial: test } = requires('openssl', 'etcd', 'etcdctl', 'curl');

const allRejected = ['rejected rejected rejected'];
const allAllowed = ['allowed allowed allowed'];

async function setUp(t: ExecutionContext, options: ClusterOptions) {
  const cluster = await plannedCluster(t, options);
  const pki = new CompanyPki(cluster.at('..'));
  pki.issue('first', { constraints: '' });
  const outsiders = createOutsiders(pki);
  const run = async (code: number, line: string): Promise<string> => {
    const { stdout, stderr } = await exits(t, cluster, code, ...line.split(' '));
    return stdout + stderr;
  };
  const importLine = `cert ca-import ${pki.path('first.crt')} ${pki.path('first.key')} --root ${pki.path('root.crt')}`;
  const listCas = (...names: readonly string[]): void => {
    const trustedCas = names.map((name) => readFileSync(pki.path(`${name}.crt`), 'utf8'));
    cluster.writePlan((text) => `${text.replace(/^pki: .*\n/m, '')}pki: ${JSON.stringify({ trustedCas })}\n`);
  };
  return { cluster, pki, outsiders, run, importLine, listCas };
}

for (const engine of bothEngines)
  test(`${engine}: other CAs below the root are rejected at both ports, unless the plan lists them`, async (t) => {
    const { cluster, pki, outsiders, run, importLine, listCas } = await setUp(t, { engine });
    await run(0, importLine);
    await run(0, 'apply --live --yes');
    const oldKit = copyKit(cluster, 'app');
    t.is(readFileSync(oldKit.ca, 'utf8'), readFileSync(pki.path('root.crt'), 'utf8'));
    t.deepEqual(await outsiders.outcomes(cluster), allRejected);

    listCas('wifi');
    await run(0, 'apply --yes');
    t.deepEqual(await outsiders.outcomes(cluster), ['allowed rejected allowed']);
    listCas();
    t.regex(await run(2, 'plan'), /clients with a certificate of Corp-WiFi will be locked out/);
    await run(0, 'apply --yes');
    t.deepEqual(await outsiders.outcomes(cluster), allRejected);

    await run(0, `cert rotate-ca ${pki.issue('next', { constraints: '' }).join(' ')}`);
    const [newKit, newRoot] = [copyKit(cluster, 'app'), copyKit(cluster, 'root')];
    t.deepEqual([await canWrite(cluster, oldKit), await canWrite(cluster, newKit)], [true, true]);
    t.deepEqual(await outsiders.outcomes(cluster), allRejected);
    await run(0, 'cert revoke app --yes');
    t.deepEqual([await canWrite(cluster, oldKit), await canWrite(cluster, newKit)], [false, false]);
    await run(0, 'cert renew app');
    await run(0, 'cert rotate-ca --finish');
    t.true(await canWrite(cluster, newRoot));
    t.deepEqual(await outsiders.outcomes(cluster), allRejected);
    for (const line of ['cert verify --strict', 'cert verify --strict --live']) await run(0, line);
    await run(0, `cert export m1/server --format fullchain --out ${pki.path('full.crt')}`);
    t.regex(pki.openssl('verify -trusted root.crt -untrusted full.crt full.crt'), /OK/);
  });

for (const engine of bothEngines)
  test(`${engine}: a cluster of 0.9.0 trusts the root until an apply has asked`, async (t) => {
    const { cluster, pki, outsiders, run, importLine } = await setUp(t, { engine, count: 3 });
    const released = await releasedMain(commitOf090);
    // Otherwise the members would restart, to begin compacting.
    cluster.writePlan((text) => `${text}upkeep: { keepHistory: true }\n`);
    for (const line of [importLine, 'apply --live --yes']) {
      const { code, stderr } = await quorate([...line.split(' '), '--dir', cluster.dir], '', {}, released);
      t.is(code, 0, stderr);
    }
    const kit = copyKit(cluster, 'app');
    await run(0, 'user add bob --role writer');
    t.true(existsSync(cluster.at('applied.yaml')));
    await run(0, `cert rotate-ca ${pki.issue('next', { constraints: '' }).join(' ')}`);
    await run(0, 'cert rotate-ca --cancel --yes');
    await run(0, 'cert renew --all --yes');
    await cluster.run(['doctor', '--fix', '--yes']);
    t.regex(await run(0, 'status'), /Corp-Root, or of another CA below it/);
    t.regex(await run(2, 'plan'), /Corp-Root, or of another CA below it, will be locked out.*pki\.trustedCas/);
    await run(2, 'apply');
    t.deepEqual(await outsiders.outcomes(cluster), allAllowed);

    const pid = cluster.pid('m2');
    await run(0, 'apply --yes');
    t.is(cluster.pid('m2') === pid, engine === 'included', 'the included store keeps running with 0.9.0');
    t.deepEqual(await outsiders.outcomes(cluster), allRejected);
    await run(0, 'restart m1 --yes');
    t.true(await canWrite(cluster, kit));
    await run(0, 'plan');
  });

test('a script needs --yes to withdraw a CA from the files of a cluster that is not running', async (t) => {
  const { cluster, run, listCas } = await setUp(t, {});
  const countCas = () => readFileSync(cluster.at('members/m1/etc/quorate/ca.crt'), 'utf8').match(/BEGIN/g)?.length;
  listCas('wifi');
  await run(0, 'apply');
  listCas();
  t.regex(await run(2, 'apply'), /Corp-WiFi will be locked out/);
  t.is(countCas(), 2);
  await run(0, 'apply --yes');
  t.is(countCas(), 1);
});

test("the portal's pages reject a sibling's root, also while the cluster leaves the company's root", async (t) => {
  const { cluster, pki, outsiders, run, importLine } = await setUp(t, {});
  const port = await freePort();
  cluster.writePlan((text) => `${text}portal: { host: 127.0.0.1, port: ${port} }\n`);
  await run(0, importLine);
  await run(0, 'apply --live --yes');
  const status = async ({ cert, key }: KitCopy): Promise<string> => {
    const client = `curl -s --noproxy '*' -m 30 --cacert ${cluster.at('users/root/ca.crt')} --cert ${cert} --key ${key}`;
    return (await shell(`${client} -o ${pki.path('page')} -w '%{http_code}' https://127.0.0.1:${port}/people`)).stdout;
  };
  for (const line of ['', 'cert rotate-ca --self-signed']) {
    if (line !== '') await run(0, line);
    const root = copyKit(cluster, 'root');
    await eventually("the portal accepts root's kit", async () => (await status(root)) === '200');
    t.is(await status(outsiders.sibling), '403');
  }
});

for (const [trusted, isReported] of [
  ['root', true],
  ['first', false],
] as const)
  test(`doctor ${isReported ? 'reports' : 'accepts'} an etcd of another tool that trusts ${trusted}.crt`, async (t) => {
    const pki = new CompanyPki(temporaryFolder(t));
    pki.issue('first', { constraints: '' });
    const [server, root] = [issueLeaf(pki, 'first', 'server'), issueLeaf(pki, 'first', 'root')];
    const port = await freePort();
    const url = `https://127.0.0.1:${port}`;
    const urls = `--listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls http://127.0.0.1:${await freePort()}`;
    const tls = `--cert-file ${server.cert} --key-file ${server.key} --client-cert-auth --trusted-ca-file ${trusted}.crt`;
    const etcd = spawn('etcd', `--name n0 ${urls} ${tls}`.split(' '), { cwd: pki.folder, stdio: 'ignore' });
    const ended = once(etcd, 'exit');
    t.teardown(async () => void (etcd.kill('SIGKILL') && (await ended)));
    await etcdctlFor(atPort(port, root))('endpoint', 'health', '--command-timeout=30s');
    const client = ['--endpoints', url, '--cacert', root.ca, '--cert', root.cert, '--key', root.key];
    const dir = ['--dir', pki.path('quorate')];
    const isInReport = async (...args: string[]): Promise<boolean> =>
      /every CA below Corp-Root, not only those of Corp-Issuing/.test((await runHere(['doctor', ...args])).stdout);
    t.is(await isInReport(...client), isReported);
    const adopted = await runHere(['adopt', ...client, ...dir, '--yes']);
    t.is(adopted.code, 2, adopted.stderr);
    t.is(await isInReport(...dir), isReported);
  });

test('a chain file may have any order, and certificates that are not needed', async (t) => {
  const pki = new CompanyPki(temporaryFolder(t));
  pki.issue('policy', { commonName: 'Corp-Policy', pathLength: 2 });
  pki.sign('policy.csr', 'expired-policy', { pathLength: 2, days: -1 });
  pki.issue('wifi', { commonName: 'Corp-WiFi' });
  pki.issue('own', { issuer: 'policy' });
  pki.sign('own.csr', 'expired-own', { issuer: 'policy', days: -1 });
  // The root has also been signed by an earlier root, which the file lacks.
  new CompanyPki(pki.path('earlier')).openssl('x509 -in ../root.crt -CA root.crt -CAkey root.key -out ../cross.crt');
  const concatenate = (...names: readonly string[]): string =>
    names.map((name) => readFileSync(pki.path(`${name}.crt`), 'utf8')).join('');
  const others = ['cross', 'root', 'wifi', 'expired-policy', 'policy'];
  const succeeds = async (dir: string, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runHere(['cert', ...args, '--dir', pki.path(dir)]);
    t.is(code, 0, stderr);
    return stdout + stderr;
  };

  writeFileSync(pki.path('chain.crt'), concatenate(...others, 'expired-own', 'own', 'root'));
  t.regex(await succeeds('imported', 'ca-import', pki.path('chain.crt'), pki.path('own.key')), /imported Corp-Issuing/);
  t.is(concatenate('imported/pki/ca'), concatenate('own', 'policy', 'root'));

  await succeeds('requested', 'ca-request');
  pki.sign('requested/pki/ca.csr', 'signed', { issuer: 'policy' });
  writeFileSync(pki.path('chain.crt'), concatenate(...others, 'signed'));
  t.regex(await succeeds('requested', 'ca-install', pki.path('chain.crt')), /signed by Corp-Policy/);
  t.is(concatenate('requested/pki/ca'), concatenate('signed', 'policy', 'root'));
});
