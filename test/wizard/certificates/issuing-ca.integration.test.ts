import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { copyKit, exits } from '../../support/kit-copies.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const { serial: test } = requires('openssl');

/** A company whose issuing CA, below its root, signs the cluster's requests. */
async function setUp(t: ExecutionContext) {
  const cluster = await plannedCluster(t, { engine: 'etcd' });
  const pki = new CompanyPki(cluster.at('..'));
  pki.issue('issuing', { pathLength: 2 });
  const chain = ['root.crt', 'issuing.crt'].map((name) => readFileSync(pki.path(name)));
  writeFileSync(pki.path('chain.crt'), Buffer.concat(chain));
  const cert = (code: number, ...args: string[]) => exits(t, cluster, code, 'cert', ...args);
  const request = async () => pki.sign((await cert(0, 'ca-request')).stdout.trim(), 'signed', { issuer: 'issuing' });
  const install = async (code: number, file: string, root = 'chain.crt') =>
    (await cert(code, 'ca-install', file, '--root', pki.path(root))).stderr;
  return { cluster, pki, cert, request, install };
}

test('the first CA can be requested before init, and wrong files are explained', async (t) => {
  const { cluster, pki, request, install } = await setUp(t);
  renameSync(cluster.at('quorate.yaml'), pki.path('answers.yaml'));
  const signed = await request();
  t.regex(await install(1, signed, 'root.crt'), /its issuer is Corp-Issuing\nhint: .*in one file/);
  t.regex(await install(1, signed, 'issuing.crt'), /its issuer is Corp-Root\n/);
  t.regex(await install(0, signed), /signed by Corp-Issuing .*: quorate init/s);
  t.regex(await install(1, signed), /is already installed/);
  await exits(t, cluster, 0, 'init', '--answers', pki.path('answers.yaml'), '--yes');
  const peer = cluster.at('members/m1/etc/quorate/peer.crt');
  t.regex(pki.openssl(`verify -trusted root.crt -untrusted ${peer} ${peer}`), /OK/);
});

test('a rotation says how to dismiss an unused certificate, and verify rejects kits of the replaced CA', async (t) => {
  const { cluster, cert, request, install } = await setUp(t);
  await install(0, await request());
  await exits(t, cluster, 0, 'apply');
  await cert(0, 'renew', 'app', '--new-key');
  const old = copyKit(cluster, 'app');
  await install(0, await request());
  await cert(0, 'rotate-ca');
  const lockedOut = async () => JSON.parse((await cert(0, 'rotate-ca', '--status', '--json')).stdout).lockedOut;
  const [, serial = ''] = /quorate cert revoke (\w+)/.exec((await lockedOut())[0].remedy) ?? [];
  await cert(0, 'revoke', serial, '--yes');
  t.deepEqual(await lockedOut(), []);
  await cert(0, 'verify', old.cert);
  await cert(0, 'rotate-ca', '--finish');
  t.regex((await cert(1, 'verify', old.cert)).stdout, /its CA demo CA was revoked/);
  await cert(0, 'verify');
});
