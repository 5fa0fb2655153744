// Hosts and DIR are lost. The commands are those of docs/how-to/runbook.md.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { dayMs } from '#pki';
import { Backend } from '../../cluster/store/index.ts';
import { applyArtifacts } from '../../wizard/artifacts/apply.ts';
import { parsePlanText } from '../../wizard/plan/parse.ts';
import { testEngine } from '../support/engines.ts';
import { findEtcdutl } from '../support/etcdctl.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { recordPlan } from '../support/record.ts';
import { testWorkspace } from '../support/workspace.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually } from './node.ts';
import { adminAt, adminOf, programOf } from './quorate.ts';
import { fromRunbook } from './runbook.ts';
import { bootServers, onServers, onServersWith, type Servers } from './servers.ts';

const engine = testEngine();

// Debian's rclone does not start with it.
delete process.env.AWS_CA_BUNDLE;
const onServersWithS3 = onServersWith('weed', 'rclone', 'age', 'age-keygen');

/** Changes the value `original` in the store of a stopped member. */
async function alterValue(engine: string, path: string): Promise<void> {
  const altered = (bytes: Uint8Array): Buffer =>
    Buffer.from(Buffer.from(bytes).toString('latin1').replaceAll('original', 'modified'), 'latin1');
  if (engine === 'etcd') return writeFile(path, altered(await readFile(path)));
  // The included store would notice a wrong checksum. This also leaves a lock file of root, which the member must
  // replace.
  const backend = await Backend.open({ path });
  const table = backend.table('revisions');
  backend.transact(backend.appliedIndex, () => {
    for (const [key, row] of [...table.range()]) table.put(key, altered(row));
  });
  await backend.commit();
  await backend.close();
}

const firstThree = ({ servers: [h1, h2, h3], ...rest }: Servers<4> | Servers<5>): Servers<3> => ({
  ...rest,
  servers: [h1, h2, h3],
});

onServers.test(
  `two of three hosts are replaced in one command, and do no harm when they return: ${engine}`,
  async (t) => {
    const booted = await bootInstalledServers(t, 5);
    const [h1, h2, h3, h4, h5] = booted.servers;
    const { dir, quorate, runOk } = await adminOf(t, firstThree(booted), engine);
    await runOk('deploy', '--yes', ...programOf(engine));
    await runOk('kv', 'put', '/app/a', 'kept');
    t.regex((await quorate(...(await fromRunbook('logs')))).stdout, /\S/);
    await Promise.all([h2.stop(), h3.stop()]);
    t.regex((await quorate('status')).stderr, /quorate recover/);
    t.regex((await quorate('recover', '--yes')).stderr, /--replace m2=ADDRESS m3=ADDRESS/);
    t.regex((await quorate('recover', '--backup', dir, '--dry-run')).stderr, /--backup PATH --replace m2=ADDRESS/);

    const began = performance.now();
    const words = await fromRunbook('recover --replace m2=', { '10.0.0.4': h4.address, '10.0.0.5': h5.address });
    await runOk(...words, '--yes', ...programOf(engine));
    t.log(`recovered in ${Math.round((performance.now() - began) / 1000)} s`);
    await runOk('status');
    await runOk('kv', 'put', '/app/b', 'new', '--as', 'app');
    for (const name of ['m2', 'm3']) await runOk('member', 'remove', name, '--yes');

    await Promise.all([h2.boot(), h3.boot()]);
    const unit = engine === 'etcd' ? 'etcd' : 'quorate';
    for (const host of [h2, h3])
      await eventually(() => host.run(`journalctl -b -u ${unit} | grep -i 'removed from the cluster'`), 30);
    const files = ['--cacert', 'ca.crt', '--cert', 'app.crt', '--key', 'app.key'].map((word) =>
      word.startsWith('-') ? word : join(dir, 'users/app', word),
    );
    const old = [h2, h3].map(({ address }) => `https://${address}:2379`).join();
    t.is((await quorate('kv', 'put', '/app/c', 'lost', '--endpoints', old, ...files)).code, 1);
    await runOk('deploy', '--restart', '--yes');
    t.is((await quorate('kv', 'get', '/app/', '--prefix')).stdout, '/app/a\nkept\n/app/b\nnew\n');
    t.notRegex(await h1.run(`systemctl cat ${unit}`), /FORCE/);
  },
);

onServers.test(`recover repairs expired certificates, a full store and single members: ${engine}`, async (t) => {
  const booted = await bootInstalledServers(t, 4);
  const [h1, h2, h3, h4] = booted.servers;
  const { dir, quorate, runOk } = await adminOf(t, firstThree(booted), engine);
  const unit = engine === 'etcd' ? 'etcd' : 'quorate';
  const recover = async (line: string): Promise<string> =>
    runOk(...(await fromRunbook(line, { '10.0.0.4': h4.address })), '--yes', ...programOf(engine));
  const file = join(dir, 'quorate.yaml');
  const text = (await readFile(file, 'utf8')).replace(
    'name: demo,',
    'name: demo, settings: { quota-backend-bytes: 4000000 },',
  );
  await writeFile(file, text);
  const longAgo = new Date(Date.now() - 400 * dayMs);
  await applyArtifacts(testWorkspace(dir, parsePlanText(text, file).plan, { now: () => longAgo }));
  await recordPlan(dir);
  const expired = await readFile(join(dir, 'members/m1/etc/quorate/server.crt'));
  await runOk('cert', 'renew', '--all', '--yes');
  await runOk('deploy', '--yes', ...programOf(engine));
  await runOk('kv', 'put', '/app/a', 'right');

  await writeFile(join(h1.disk, 'etc/quorate/server.crt'), expired);
  await h1.run(`systemctl restart --no-block ${unit}`);
  await eventually(async () => {
    if ((await quorate('status')).code === 0) throw new Error('m1 still has its valid certificate');
  }, 15);
  t.regex(await recover('recover'), /certificates have expired: m1\/server/);

  const value = 'x'.repeat(120_000);
  for (let count = 0; count < 100; count += 1) if ((await quorate('kv', 'put', '/app/large', value)).code !== 0) break;
  t.regex((await quorate(...(await fromRunbook('status')))).stderr, /alarm NOSPACE/);
  t.regex(await recover('recover'), /reached its quota/);
  await runOk('compact', '--yes');
  await runOk('defrag');

  await runOk('kv', 'put', '/app/b', 'original');
  const store = join(h2.disk, 'var/lib', unit, engine === 'etcd' ? 'member/snap/db' : 'store/data.mdb');
  await h2.run(`systemctl stop ${unit}`);
  await alterValue(engine, store);
  await h2.run(`systemctl start --no-block ${unit}`);
  await eventually(async () => {
    const { stdout } = await quorate('doctor');
    if (!/different hashes/.test(stdout)) throw new Error(`doctor finds no difference:\n${stdout}`);
  }, 90);
  t.regex(await recover('recover'), /the data of m2 differs/);

  await recover('recover --replace m3 ');
  await h3.stop();
  await recover('recover --replace m3=');
  t.is((await quorate('kv', 'get', '/app/a')).stdout, '/app/a\nright\n');
  await runOk('status');
});

/**
 * SeaweedFS on the admin's machine.
 * @returns rclone's name for a bucket
 */
async function startS3(t: ExecutionContext, { admin }: Pick<Servers<0>, 'admin'>): Promise<string> {
  const folder = temporaryFolder(t);
  const identity = {
    name: 'test',
    credentials: [{ accessKey: 'test', secretKey: 'test' }],
    actions: ['Admin', 'Read', 'List', 'Write'],
  };
  await writeFile(join(folder, 's3.json'), JSON.stringify({ identities: [identity] }));
  const flags = [
    `-dir=${folder}`,
    '-ip=10.78.0.1',
    '-s3',
    `-s3.config=${folder}/s3.json`,
    '-master.volumeSizeLimitMB=16',
    '-volume.max=50',
    '-master.telemetry=false',
  ];
  const server = spawn(...admin('weed', 'server', ...flags), { stdio: 'ignore' });
  const ended = once(server, 'exit');
  t.teardown(() => server.kill('SIGKILL') && ended);
  const bucket =
    ":s3,provider=Other,access_key_id=test,secret_access_key=test,endpoint='http://10.78.0.1:8333':backups";
  await eventually(() => execute(...admin('rclone', 'mkdir', '--low-level-retries=1', bucket)), 45);
  return bucket;
}

onServersWithS3.test(`hosts back up by themselves, and a key restores all that was lost: ${engine}`, async (t) => {
  const booted = await bootServers(t, 5);
  const [h1, h2, h3, h4, h5] = booted.servers;
  const [bucket, home] = [await startS3(t, booted), temporaryFolder(t)];
  const shell = async (line: string) => (await execute(...booted.admin('sh', '-ec', line))).stdout;
  const [key, backups] = [join(home, 'key.txt'), join(home, 'backups')];
  const recipient = (await shell(`age-keygen -o ${key}; age-keygen -y ${key}`)).trim();
  const ann = await adminOf(t, firstThree(booted), engine);
  const command = `rclone rcat "${bucket}/{name}"`;
  const upkeep = { onHosts: true, backups: { command, encrypt: true } };
  await appendFile(
    join(ann.dir, 'quorate.yaml'),
    `admins: [{ name: ops, key: ${recipient} }]\nupkeep: ${JSON.stringify(upkeep)}\n`,
  );
  const [fingerprint] = /^# demo SHA256:.*/m.exec(await ann.runOk('deploy', '--yes', ...programOf(engine))) ?? [];
  await appendFile(key, `${fingerprint}\n`);
  await ann.runOk('user', 'add', 'leaver', '--role', 'writer', '--yes');
  await ann.runOk('kv', 'put', '/app/a', 'kept');
  await shell(`cp -r ${ann.dir}/users/app ${ann.dir}/users/leaver ${home}`);
  t.regex(await h1.run('systemctl list-timers'), /quorate-upkeep\.timer/);
  await eventually(async () => t.truthy(await h2.run("quorate status | grep 'last good backup: 2'")), 60);
  t.regex(await h2.run('quorate member list'), /m3 +voter/);
  t.notRegex(await h2.run('quorate doctor || true'), /^error/m);
  t.regex(await h2.run('quorate snapshot save /root/running.db --json'), /"endpoint": ?"https:/);
  t.is(await h2.run('find /etc /var -name ca.key'), '');

  // A second administrator, while the first one changes the cluster too.
  const bob = adminAt(t, booted, join(home, 'bob'));
  await bob.runOk(...(await fromRunbook('pull --identity key.txt --host', { 'key.txt': key, '10.0.0.1': h1.address })));
  const both = await Promise.all(
    [ann, bob].map(({ quorate }, at) => quorate('role', 'add', `r${at}`, '--read', '/r/', '--yes')),
  );
  t.deepEqual(both.map(({ code }) => code).sort(), [0, 1]);
  t.regex(both.find(({ code }) => code === 1)?.stderr ?? '', /outdated copy[\s\S]*quorate pull/);
  for (const { runOk } of [ann, bob]) await runOk('pull', '--identity', key);
  await bob.runOk('upkeep');

  // The leader's host fails, and a day passes.
  const leader = JSON.parse((await bob.quorate('status', '--json')).stdout).members.findIndex(
    ({ state }: { state: string }) => state === 'leader',
  );
  const [down, ...running] = [h1, h2, h3].toSorted(
    (a, b) => Number(b === booted.servers[leader]) - Number(a === booted.servers[leader]),
  );
  await down?.stop();
  await eventually(async () => {
    const { code, stderr } = await bob.quorate('kv', 'del', '/quorate/upkeep/', '--prefix', '--as', 'root');
    if (code !== 0) throw new Error(stderr);
  }, 30);
  const runTimers = async (): Promise<void> => {
    for (const host of running)
      await host.run('systemctl start quorate-upkeep || { journalctl -n 20 -u quorate-upkeep >&2; exit 1; }');
  };
  await runTimers();
  t.is((await shell(`rclone lsf "${bucket}"`)).match(/\.db\.age$/gm)?.length, 2);
  await down?.boot();
  await bob.runOk('user', 'remove', 'leaver', '--yes');
  await runTimers();
  const unit = engine === 'etcd' ? 'etcd' : 'quorate';
  t.regex(
    await h3.run(`systemctl stop ${unit}; quorate snapshot save /root/stopped.db 2>&1`),
    /m3 is stopped, so the latest writes may be missing/,
  );

  await Promise.all([h1, h2, h3].map((host) => host.stop()));
  for (const { dir } of [ann, bob]) await rm(dir, { recursive: true });
  const { quorate, runOk } = adminAt(t, booted, join(home, 'new'));
  const values = {
    'key.txt': key,
    backups,
    '10.0.0.4': h4.address,
    '10.0.0.5': h5.address,
    ' m3=10.0.0.6': ' --drop m3',
  };
  await shell(`rclone copy "${bucket}" ${backups}`);
  await runOk(...(await fromRunbook('pull --identity key.txt --from', values)));
  await runOk(...(await fromRunbook('recover --backup', values)), '--yes', ...programOf(engine));
  await runOk('status');
  const get = (user: string) =>
    quorate(
      'kv',
      'get',
      '/app/a',
      '--endpoints',
      `https://${h4.address}:2379`,
      '--cacert',
      `${home}/app/ca.crt`,
      '--cert',
      `${home}/${user}/${user}.crt`,
      '--key',
      `${home}/${user}/${user}.key`,
    );
  t.is((await get('app')).stdout, '/app/a\nkept\n');
  t.is((await get('leaver')).code, 1);
  t.regex(
    await shell(
      `for each in ${backups}/*.age; do age -d -i ${key} -o ${home}/plain.db $each; done; ${await findEtcdutl()} snapshot status ${home}/plain.db`,
    ),
    /kB/,
  );

  const plan = join(home, 'new/quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replace('"onHosts":true', '"onHosts":false'));
  await runOk('deploy', '--yes');
  t.is(await h4.run("ls /etc/quorate /etc/systemd/system | grep 'upkeep\\|admin' || true"), '');
});
