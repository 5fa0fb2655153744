import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { withoutEtcdVersion } from '../support/flawed-etcd.ts';
import { until } from '../support/wait.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan, refused } from './site.ts';

// The last steps apply only to etcd.
const engine = testEngine('etcd');

onServers.serial(`without SSH, a command names its step, and repeating it continues: ${engine}`, async (t) => {
  const network = withCommandHost(t, await bootServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine, run: 'systemd, filesOnly: true' });
  const [, , h3] = network.servers;
  const install = async (...options: readonly string[]): Promise<void> => {
    await admin.runOk('deploy', '--script', join(admin.dir, 'scripts'), ...options);
    for (const [at, host] of network.servers.entries()) {
      await copyFile(join(admin.dir, `scripts/install-m${at + 1}.sh`), join(host.disk, 'root/install.sh'));
      await host.run('sh install.sh');
    }
  };
  await install(...programOf(engine));
  await admin.runOk('bootstrap', '--yes');

  const replace = ['member', 'replace', 'm3', h3.address, '--yes'];
  t.regex(await refused(t, admin, ...replace), /m3 is a healthy voter/);
  const unit = serviceName({ engine });
  await h3.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`);
  const app = await clientOf(t, network, admin, 'app');
  await until('the others have a leader', async () => (await app('put', '/app/a', 'kept')) === 'OK');
  const first = await admin.quorate(...replace);
  t.is(first.code, 2, first.stderr);
  t.regex(first.stderr, /promote it to a voter: .*member replace m3/);
  t.notRegex(first.stderr, /endpoints have changed/);
  const readCertificate = (): Promise<string> => readFile(join(admin.dir, 'members/m3/etc/quorate/peer.crt'), 'utf8');
  const certificate = await readCertificate();
  t.like(await admin.quorate(...replace), { code: 2 });
  await install();
  // On an idle cluster, a learner of etcd 3.6 can be listed by its name, and yet not respond.
  await until('m3 has announced itself', async () =>
    /^m3 +learner/m.test((await admin.quorate('member', 'list')).stdout),
  );
  await h3.run(`systemctl kill --signal=STOP ${unit}`);
  const [promoted] = await Promise.all([
    admin.runOk(...replace),
    h3.run(`sleep 10; systemctl kill --signal=CONT ${unit}`),
  ]);
  t.regex(promoted, /m3 has joined the cluster as a voter/);
  t.regex(await admin.runOk(...replace), /nothing changed/);
  t.is(await readCertificate(), certificate);

  const rotate = ['cert', 'rotate-ca', '--yes'];
  t.regex(await refused(t, admin, ...rotate), /step 1 of 3.*deploy --script \/\S+members/s);
  await install();
  await admin.runOk(...rotate);
  for (const step of [/step 2 of 3/, /step 3 of 3/]) {
    t.regex(await refused(t, admin, ...rotate, '--finish'), step);
    await install();
  }
  await admin.runOk(...rotate, '--finish');
  t.is(await (await clientOf(t, network, admin, 'app'))('get', '/app/a'), '/app/a\nkept');
  await admin.runOk('plan', '--live');

  const planFile = join(admin.dir, 'quorate.yaml');
  const plan = await readFile(planFile, 'utf8');
  await writeFile(planFile, plan.replace('filesOnly: true', '$&, systemd: { Service: { User: other } }'));
  t.regex(await refused(t, admin, 'apply', '--yes'), /installed with the account/);
  await admin.runOk('user', 'add', 'ann', '--role', 'writer');
  t.notRegex(await readFile(join(admin.dir, `members/m1/etc/systemd/system/${unit}.service`), 'utf8'), /=other/);

  if (engine !== 'etcd') return;
  const edited = await readFile(planFile, 'utf8');
  await writeFile(planFile, withoutEtcdVersion(edited).replace(/systemd: \{[^}]*\}\s*\}/, 'etcdVersion: 3.6.99'));
  t.like(await admin.quorate('apply', '--yes'), { code: 2 });
  const { code, stdout } = await admin.quorate('plan', '--live');
  t.is(code, 2);
  t.regex(stdout, /m1 +runs 3\.\d+\.\d+, the plan has 3\.6\.99/);
  t.regex((await admin.quorate('status')).stderr, /the plan has 3\.6\.99/);
});
