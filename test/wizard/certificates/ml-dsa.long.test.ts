import { join, resolve } from 'node:path';
import type { ExecutionContext } from 'ava';
import { supportsMlDsa } from '#pki';
import { keyTypesIn, keyTypesOfText } from '../../support/keys.ts';
import { copyOut } from '../../support/kit-copies.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';
import { requires, unavailable } from '../../support/required-tools.ts';
import { shell } from '../../support/shell.ts';
import { beginMove } from '../portal/key-move.ts';
import { fails, runOk } from '../portal/kits.ts';

// `.ci/install --long` installs OpenSSL 3.5 or later as openssl-pq, and Go 1.27 as go-1.27.

const tools = supportsMlDsa() ? requires('openssl-pq', 'go-1.27') : unavailable('this Node.js lacks ML-DSA', true);

/** Whether a copy of a kit can write through every member. */
async function writes({ members }: TestCluster, kit: string, user: string): Promise<boolean[]> {
  const files = [
    '--cacert',
    join(kit, 'ca.crt'),
    '--cert',
    join(kit, `${user}.crt`),
    '--key',
    join(kit, `${user}.key`),
  ];
  const put = (port: number) =>
    runHere(['kv', 'put', '/app/x', 'y', '--endpoints', `https://127.0.0.1:${port}`, ...files]);
  return Promise.all(members.map(async ({ clientPort }) => (await put(clientPort)).code === 0));
}

async function checkCluster(t: ExecutionContext, cluster: TestCluster, keyType: string): Promise<void> {
  const { at, members } = cluster;
  const root = rootClient(t, cluster);
  t.true((await root.auth.status()).enabled);
  t.deepEqual(keyTypesIn(cluster.dir, /^retired/), [keyType]);

  await runOk(t, cluster, 'user', 'add', 'ann', '--role', 'writer');
  const [ann, app] = [copyOut(cluster, 'users/ann'), copyOut(cluster, 'users/app')];
  t.deepEqual(await writes(cluster, ann, 'ann'), [true, true, true]);
  await runOk(t, cluster, 'cert', 'revoke', 'ann', '--yes');
  t.deepEqual(await writes(cluster, ann, 'ann'), [false, false, false]);

  const verify = (file: string) =>
    shell(`openssl-pq verify -x509_strict -crl_check -CAfile ${app}/ca.crt -CRLfile ${at('pki/ca.crl')} ${file}`);
  t.regex((await verify(`${app}/app.crt`)).stdout, /: OK$/m);
  t.regex((await verify(`${ann}/ann.crt`)).stderr, /certificate revoked/);
  for (const { clientPort } of members) {
    const files = `-CAfile ${app}/ca.crt -cert ${app}/app.crt -key ${app}/app.key`;
    const { stdout } = await shell(
      `openssl-pq s_client -verify_return_error ${files} -connect 127.0.0.1:${clientPort}`,
    );
    t.regex(stdout, /Negotiated TLS1.3 group: X25519MLKEM768.*Verification: OK/s);
    t.deepEqual(keyTypesOfText(stdout), [keyType]);
  }

  const go = await shell(
    `go-1.27 run ${resolve('test/interop/tls-clients/put.go')} ${app} app https://127.0.0.1:${members[0]?.clientPort}`,
  );
  t.is(go.stdout, 'grpc-status 0\n', go.stderr);
  t.is(Buffer.from((await root.get('/app/go'))?.value ?? '').toString(), 'written');
  t.notRegex((await cluster.run(['doctor'])).stdout, /^error/m);
}

// The next test checks the same with ml-dsa-65.
tools.serial('three members with ml-dsa-87 serve OpenSSL and Go, and reject a revoked user', async (t) => {
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ml-dsa-87' });
  await runOk(t, cluster, 'up', '--detach');
  await checkCluster(t, cluster, 'ml-dsa-87');
});

tools.serial('a running cluster rotates from P-384 to ML-DSA', async (t) => {
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p384' });
  await runOk(t, cluster, 'up', '--detach');
  const old = copyOut(cluster, 'users/app');
  await beginMove(t, cluster, 'ml-dsa-65');
  t.deepEqual(await writes(cluster, old, 'app'), [true, true, true]);
  await runOk(t, cluster, 'cert', 'rotate-ca', '--finish');
  t.deepEqual(await writes(cluster, old, 'app'), [false, false, false]);
  await checkCluster(t, cluster, 'ml-dsa-65');
});

tools.serial('a request and a key that OpenSSL has created are accepted', async (t) => {
  const cluster = await appliedCluster(t, { keyType: 'ml-dsa-65' });
  const request = (algorithm: string) =>
    shell(
      `openssl-pq req -new -newkey ${algorithm} -nodes -subj /CN=job -keyout ${cluster.at('../key')} -out ${cluster.at('../csr')}`,
    );
  await request('ML-DSA-44');
  t.regex(await fails(t, cluster, 'cert', 'issue', 'client', 'job', '--csr', cluster.at('../csr')), /not supported/);
  await request('ML-DSA-87');
  await runOk(t, cluster, 'cert', 'issue', 'client', 'job', '--csr', cluster.at('../csr'));
  await runOk(t, cluster, 'cert', 'verify', cluster.at('issued/client/job.crt'), '--key', cluster.at('../key'));
  await runHere(['user', 'request', 'ann', '--key-type', 'ml-dsa-65', '--out', cluster.at('..')]);
  const { stdout, stderr } = await shell(`openssl-pq req -noout -verify -in ${cluster.at('../ann.csr')}`);
  t.regex(stdout + stderr, /verify OK/);
});
