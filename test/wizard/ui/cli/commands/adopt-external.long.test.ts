// Members that another tool runs. test/servers/kubeadm.long.test.ts has the real kubeadm.

import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { copyFile, mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from '../../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { opensslFiles } from '../../../../support/hand-made-etcd.ts';
import { freePorts } from '../../../../support/ports.ts';
import { execute } from '../../../../support/programs.ts';
import { runHere } from '../../../../support/quorate.ts';
import { recordPlan } from '../../../../support/record.ts';
import { requires } from '../../../../support/required-tools.ts';
import { until } from '../../../../support/wait.ts';
import { ageWithOpenssl, checkExpiryCase, siteAt } from '../../../certificates/expiry-cases.ts';
import { kubeadmManifest } from '../../../operations/restore/kubeadm-manifest.ts';

const withTools = requires('etcd', 'etcdctl', 'openssl');
const ownNames = 'DNS:node1,DNS:localhost,IP:127.0.0.1';

const freeUrls = async (): Promise<string[]> => (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`);

/**
 * One etcd with kubeadm's layout.
 * @param isK3s - peers have a CA of their own, and the member's certificate has k3s's name
 */
async function startMember(t: ExecutionContext, isK3s: boolean, names = ownNames) {
  const folder = temporaryFolder(t);
  const [pki, peerCa] = [join(folder, 'pki/etcd'), join(folder, 'peer-ca')];
  await Promise.all([pki, peerCa, join(folder, 'manifests')].map((each) => mkdir(each, { recursive: true })));
  await writeFile(join(folder, 'manifests/etcd.yaml'), '');
  const name = isK3s ? 'etcd-server' : 'node1';
  await opensslFiles(pki, { [name]: names, health: 'DNS:health', api: 'DNS:api' });
  if (isK3s) await opensslFiles(peerCa, { [name]: ownNames });
  for (const end of ['crt', 'key']) {
    await copyFile(join(isK3s ? peerCa : pki, `${name}.${end}`), join(pki, `peer.${end}`));
    await rename(join(pki, `${name}.${end}`), join(pki, `server.${end}`));
    await rename(join(pki, `health.${end}`), join(pki, `healthcheck-client.${end}`));
    await rename(join(pki, `api.${end}`), join(pki, `../apiserver-etcd-client.${end}`));
  }
  const [endpoint = '', peerUrl = ''] = await freeUrls();
  function startEtcd(node: string, clientUrl: string, ownPeerUrl: string, initial: string): () => Promise<void> {
    const flags = `--name ${node} --data-dir ${folder}/${node} ${initial}
      --listen-client-urls ${clientUrl} --advertise-client-urls ${clientUrl}
      --listen-peer-urls ${ownPeerUrl} --initial-advertise-peer-urls ${ownPeerUrl}
      --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth
      --peer-cert-file peer.crt --peer-key-file peer.key --peer-trusted-ca-file ${isK3s ? peerCa : pki}/ca.crt --peer-client-cert-auth`;
    const member = spawn('etcd', flags.split(/\s+/), { cwd: pki, stdio: 'ignore' });
    const ended = once(member, 'exit');
    const stop = async (): Promise<void> => {
      member.kill('SIGKILL');
      await ended;
    };
    t.teardown(stop);
    return stop;
  }
  const stop = startEtcd('node1', endpoint, peerUrl, `--initial-cluster node1=${peerUrl}`);
  const as = (client: string): string[] =>
    `--endpoints ${endpoint} --cacert ${pki}/ca.crt --cert ${pki}/${client}.crt --key ${pki}/${client}.key`.split(' ');
  const etcdctl = (client: string, ...args: string[]) => etcdctlFor({ flags: as(client) })(...args);
  await etcdctl('healthcheck-client', 'endpoint', 'health', '--command-timeout=30s');
  const dir = join(folder, 'dir');
  const run = (line: string, daysAhead = 0) => runHere([...line.split(' '), '--dir', dir], daysAhead);
  const runOk = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await run(line);
    t.is(code, 0, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  /** Enabling auth is left to the administrator, so a step remains. */
  async function applyWithoutAuth(): Promise<void> {
    const { code, stdout, stderr } = await run('apply --yes --json');
    t.is(code, 2, stdout + stderr);
    t.like(JSON.parse(stdout).left, [{ kind: 'auth' }, undefined]);
  }
  /** As `kubeadm join` does. */
  async function joinSecondMember(): Promise<void> {
    const [clientUrl = '', ownPeerUrl = ''] = await freeUrls();
    await etcdctl('healthcheck-client', 'member', 'add', 'node2', `--peer-urls=${ownPeerUrl}`);
    startEtcd(
      'node2',
      clientUrl,
      ownPeerUrl,
      `--initial-cluster node1=${peerUrl},node2=${ownPeerUrl} --initial-cluster-state existing`,
    );
    await until('node2 has joined', async () =>
      (await etcdctl('healthcheck-client', 'member', 'list', '--command-timeout=30s')).includes(clientUrl),
    );
  }
  return {
    startEtcd,
    pki,
    dir,
    stop,
    joinSecondMember,
    run,
    runOk,
    applyWithoutAuth,
    etcdctl,
    adopt: `adopt ${as('healthcheck-client').join(' ')}`,
  };
}

withTools.serial('status, backups and access work without the CA key, and no CA is created', async (t) => {
  const { pki, dir, run, runOk, etcdctl, adopt } = await startMember(t, true);
  const adopted = await run(`${adopt} --external`);
  t.regex(adopted.stderr, /another tool keeps running the members/);
  t.regex(adopted.stdout, /next: add a user for each client \(found: health, .*api\).*then quorate bootstrap/);
  t.notRegex(adopted.stdout, /auth enable/);
  const peerCa = join(pki, '../../peer-ca/ca');
  t.regex((await run(`cert ca-import ${peerCa}.crt ${peerCa}.key`)).stderr, /is not the CA of the adopted cluster/);
  t.regex(await runOk('status'), /node1 server +364 days left/);
  t.regex(await runOk('recover'), /needs no recovery/);
  t.is((await run('recover --replace node1 --yes')).code, 64);
  await runOk('upkeep');
  t.is(readdirSync(join(dir, 'backups')).filter((name) => name.endsWith('.db')).length, 1);
  await runOk('role add reader --read /app/');
  t.regex(await etcdctl('healthcheck-client', 'role', 'get', 'reader'), /prefix \/app\//);
  t.deepEqual((await run('doctor')).stdout.match(/^error (?!the cluster: etcd 3).*/gm), [
    'error the cluster: auth is disabled',
  ]);

  for (const line of ['user add ann --role reader', 'cert renew --all', 'cert issue client ann']) {
    const { code, stderr } = await run(line);
    t.is(code, 1, `${line}: ${stderr}`);
    t.regex(stderr, /quorate cert ca-import/, line);
  }
  for (const line of ['up', 'deploy --yes', 'member add node2 127.0.0.2', 'cert rotate-ca'])
    t.not((await run(line)).code, 0, line);
  t.false(existsSync(join(dir, 'pki/ca.key')));

  t.is((await run('cert renew --check', 340)).code, 2);
  const late = await run('upkeep', 340);
  t.is(late.code, 1);
  t.regex(late.stderr, /the certificate of node1\/server \(127\.0\.0\.1:\d+\) expires/);
});

withTools.serial("kubeadm's certificates are renewed in its folder, with their keys and names", async (t) => {
  const { pki, dir, run, runOk, applyWithoutAuth, etcdctl, adopt } = await startMember(t, false);
  t.regex((await run(adopt)).stderr, /kubeadm keeps running the members/);
  await runOk(`cert ca-import ${pki}/ca.crt ${pki}/ca.key`);
  await applyWithoutAuth();
  t.false(existsSync(join(dir, 'members/node1/etc/quorate/server.key')));
  const read = () =>
    ['server', 'peer', 'healthcheck-client', '../apiserver-etcd-client'].map(
      (name) => new X509Certificate(readFileSync(join(pki, `${name}.crt`))),
    );
  const identity = ({ subject, publicKey }: X509Certificate) => [subject, publicKey.export({ format: 'jwk' })];
  const serials = () => read().map(({ serialNumber }) => serialNumber);
  const [identities, first] = [read().map(identity), serials()];

  t.like(await run('cert renew node1'), { code: 2 }, 'the certificates on the host remain to be renewed');
  t.deepEqual(serials(), first);
  await runOk('cert renew node1 --days 100 --yes');
  t.deepEqual(read().map(identity), identities);
  t.false(serials().some((serial) => first.includes(serial)));
  t.regex(await runOk('status'), /node1 server +99 days left/);
  t.is(await etcdctl('../apiserver-etcd-client', 'put', '/registry/a', '1'), 'OK\n');

  const { stderr } = await run('bootstrap');
  for (const client of ['api', 'health']) t.regex(stderr, new RegExp(`would be locked out: ${client} `));

  // kubeadm's etcd reads no revocation list.
  await runOk('user add ann --role root');
  const revocation = await run('cert revoke ann --yes');
  t.is(revocation.code, 1);
  t.regex(revocation.stderr, /of ann still works at node1\nhint: .* as its --client-crl-file .*; or enable auth/);
  t.regex(await runOk('status'), /the revoked certificate of ann still works at node1/);

  const second = serials();
  await runOk('upkeep');
  t.deepEqual(serials(), second);
  const due = await run('upkeep', 90);
  t.regex(due.stdout + due.stderr, /renewed the certificates on the host of node1/);
  t.false(serials().some((serial) => second.includes(serial)));
});

withTools.serial("each of kubeadm's certificates is reported and renewed when it alone is due", async (t) => {
  const { pki, dir, run, runOk, applyWithoutAuth, etcdctl, adopt } = await startMember(t, false);
  await run(adopt);
  const age = async (file: string) => ageWithOpenssl(join(pki, `${file}.crt`), join(pki, 'ca'));
  await age('../apiserver-etcd-client');
  t.regex(
    (await run('upkeep')).stderr,
    /node1\/apiserver-etcd-client .* expires .*\nhint: on node1: kubeadm certs renew/,
  );
  await runOk(`cert ca-import ${pki}/ca.crt ${pki}/ca.key`);
  await applyWithoutAuth();
  t.regex(await runOk('cert list --expires-within 30'), /warning: the certificate of node1\/apiserver-etcd-client/);
  t.regex(await runOk('upkeep'), /renewed the certificates on the host of node1/);
  for (const file of ['server', 'peer', 'healthcheck-client', '../apiserver-etcd-client'])
    await checkExpiryCase(t, siteAt(dir), { name: `node1/${basename(file)}`, age: () => age(file) });
  t.is(await etcdctl('../apiserver-etcd-client', 'put', '/registry/a', '1'), 'OK\n');

  await writeFile(join(pki, 'healthcheck-client.crt'), 'damaged');
  t.regex(await runOk('cert renew --check'), /^node1\/healthcheck-client +unknown/m);
});

withTools.serial('a restore is refused while the cluster has members that joined after the adoption', async (t) => {
  const [{ dir, run, runOk, adopt, joinSecondMember }, other] = await Promise.all([
    startMember(t, false),
    startMember(t, false),
  ]);
  await run(adopt);
  await runOk(`snapshot save ${dir}/saved.db`);
  await runOk(`snapshot restore ${dir}/saved.db`);
  await joinSecondMember();
  for (const line of [`snapshot restore ${dir}/saved.db --yes`, 'deploy --restore --yes']) {
    const { code, stderr } = await run(line);
    t.is(code, 1);
    t.regex(stderr, /members that the plan lacks: node2\..*\nhint: update the plan with quorate adopt/, line);
  }
  t.regex(
    await runOk('status'),
    /warning: node2: in the cluster, but not in the plan\n(warning: .*\n)*hint: .*quorate adopt/,
  );

  t.regex((await run(other.adopt)).stderr, /has none of the members of the plan/);
  t.regex(await runOk('adopt'), /added to the plan: node2\n/);
  t.notRegex(await runOk(adopt), /added|removed/);
  t.regex(await runOk('status'), /^node2 +(follower|leader)/m);
  await runOk(`snapshot restore ${dir}/saved.db`);
  t.deepEqual(readdirSync(join(dir, 'restored')), ['node1', 'node2']);

  await other.run(other.adopt);
  await other.stop();
  t.regex(
    await other.runOk(`snapshot restore ${dir}/saved.db --other-cluster`),
    /warning: the member list can't be read.*Only node1 will be restored/,
  );
});

withTools.serial('DIR is compared with the CA and the cluster ID of the members', async (t) => {
  const { pki, dir, run, runOk, applyWithoutAuth, adopt, startEtcd } = await startMember(t, false);
  await runOk('cert issue client job');
  t.regex((await run(adopt)).stderr, /--cacert is a different CA than /);
  t.false(existsSync(join(dir, 'quorate.yaml')));
  await rename(dir, `${dir}.other`);
  await runOk(`cert ca-import ${pki}/ca.crt ${pki}/ca.key`);
  t.regex((await run(adopt)).stderr, /^next: quorate apply/m);
  await applyWithoutAuth();
  await runOk(`snapshot save ${dir}/saved.db`);

  const path = join(dir, 'quorate.yaml');
  const plan = readFileSync(path, 'utf8');
  const [clientUrl = '', peerUrl = ''] = await freeUrls();
  startEtcd('node2', clientUrl, peerUrl, `--initial-cluster node2=${peerUrl}`);
  const node2 = `{ name: node2, host: 127.0.0.1, clientPort: ${new URL(clientUrl).port}, peerPort: ${new URL(peerUrl).port} }`;
  await writeFile(path, plan.replace('members:\n', `members:\n  - ${node2}\n`));
  await recordPlan(dir);
  await until('node2 serves', async () => /^node2 +leader/m.test((await run('status')).stdout));
  t.regex((await run('adopt')).stderr, /the members belong to different clusters/);
  await writeFile(path, plan);
  await recordPlan(dir);

  // As after `kubeadm reset` and `kubeadm init`.
  const [manifest, data] = [join(dir, '../manifests/etcd.yaml'), join(dir, '../node1')];
  await writeFile(manifest, kubeadmManifest({ hostPath: data }));
  await copyFile(`${dir}.other/pki/ca.crt`, join(pki, 'ca.crt'));
  t.regex((await run(`snapshot restore ${dir}/saved.db --yes`)).stderr, /ca\.crt on node1 is a different CA than /);
  t.true(existsSync(manifest));
  t.deepEqual(readdirSync(data), ['member']);
});

withTools.serial('adopt says how to renew expired certificates', async (t) => {
  const { pki, dir, run, adopt } = await startMember(t, false);
  await run(adopt);
  const expire = 'x509 -req -in node1.csr -CA ca.crt -CAkey ca.key -days -1 -extfile node1.ext -out server.crt';
  await execute('openssl', expire.split(' '), { cwd: pki });
  t.regex((await run('adopt')).stderr, /has expired\nhint: quorate cert renew --yes/);
  await rename(dir, `${dir}.old`);
  t.regex((await run(adopt)).stderr, /has expired\nhint: .*kubeadm certs renew/);
});

for (const [tool, names, caOptions, runtime] of [
  ['a tutorial', ownNames, '-set_serial 7', 'systemd'],
  ['a tutorial with IPv6', `${ownNames},IP:::1`, '-set_serial 7', 'systemd'],
  ['kubeadm', `${ownNames},IP:::1`, '-addext subjectAltName=DNS:etcd-ca', 'external'],
  ['an older kubeadm', `${ownNames},IP:::1`, '-set_serial 0', 'external'],
] as const)
  withTools.serial(`away from its host, a member with a CA named etcd-ca is recognised: ${tool}`, async (t) => {
    const { pki, dir, run, adopt } = await startMember(t, false, names);
    await rename(join(pki, '../../manifests'), join(pki, '../../elsewhere'));
    await execute('openssl', `req -x509 -key ca.key -subj /CN=etcd-ca ${caOptions} -out ca.crt`.split(' '), {
      cwd: pki,
    });
    await run(adopt);
    t.regex(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), new RegExp(`run: ${runtime}`));
    if (runtime === 'external') t.regex((await run('deploy')).stderr, /set cluster\.run to systemd/);
  });
