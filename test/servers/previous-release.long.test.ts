import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { ExecutionContext } from 'ava';
import { memberFiles } from '../../wizard/dir/layout.js';
import { version } from '../../wizard/version.js';
import { testEngine } from '../support/engines.js';
import { showsRefusal } from '../support/etcdctl.js';
import { keyTypesIn, keyTypesOfText } from '../support/keys.js';
import { main } from '../support/quorate.js';
import { releasedMain } from '../support/released.js';
import { etcdPath } from '../support/required-tools.js';
import { adminAt, adminOf } from './quorate.js';
import { bootServers, onServers, type Server, type Servers } from './servers.js';
import { underLoad } from './under-load.js';

const engine = testEngine();

function expectRefusal(error: Error): string {
  if (!showsRefusal(error.message)) throw error;
  return 'rejected\n';
}

/** Installs or updates Quorate on the administrator's own machine, which needs systemd for the timer. */
async function install(t: ExecutionContext, booted: Servers<4>, machine: Server, bin: string): Promise<void> {
  await adminAt(t, booted, machine.disk, bin).runOk('program', join(machine.disk, 'root/quorate.tar.gz'));
  await machine.run(
    'rm -rf /opt/quorate && tar -xzf quorate.tar.gz -C / && ln -sfn /opt/quorate/*/bin/quorate /usr/local/bin/quorate',
  );
}

/** Three hosts, and an administrator's machine with a plan for them. */
async function bootSite(t: ExecutionContext, engine: string) {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, machine] = booted.servers;
  const hosts = { ...booted, servers: [h1, h2, h3] } as Servers<3>;
  const dir = join(machine.disk, 'root/quorate');
  await cp((await adminOf(t, { ...hosts, sshConfig: '/dev/null' }, engine)).dir, dir, { recursive: true });
  await cp(join(dirname(booted.sshConfig), 'key'), join(machine.disk, 'root/.ssh/id_ed25519'));
  await cp(join(dirname(booted.sshConfig), 'known_hosts'), join(machine.disk, 'root/.ssh/known_hosts'));
  await writeFile(join(machine.disk, 'root/etcd'), await readFile(etcdPath), { mode: 0o755 });
  const quorate = (words: string): Promise<string> => machine.run(`quorate ${words} 2>&1`);
  const runTimer = () => machine.run('systemctl start quorate-upkeep-demo.service');
  await cp('/usr/bin/etcdctl', join(machine.disk, 'root/etcdctl'));
  const onboard = async (name: string): Promise<void> => {
    const printed = JSON.parse(await machine.run(`quorate invite ${name} --role writer --yes --json`));
    // 0.9.0 prints a single invitation without the list.
    const { link, code } = printed.invitations?.[0] ?? printed;
    await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out ${name}`);
  };
  const putAs = (name: string): Promise<string> =>
    machine
      .run(
        `./etcdctl --debug --endpoints ${h1.address}:2379 --cacert ${name}/ca.crt --cert ${name}/${name}.crt --key ${name}/${name}.key put /app/${name} 1`,
      )
      .catch(expectRefusal);
  return { booted, hosts, machine, dir, quorate, runTimer, onboard, putAs };
}

onServers.serial(`a cluster that 0.1.0 deployed is taken over under load: ${engine}`, async (t) => {
  const { booted, hosts, machine, dir, quorate, runTimer } = await bootSite(t, engine);
  const [h1] = hosts.servers;
  const hasPortal = engine === 'included';

  await install(t, booted, machine, await releasedMain('0.1.0'));
  await quorate(hasPortal ? 'deploy --yes' : 'deploy --yes --etcd etcd');
  if (hasPortal) {
    const { link, code } = JSON.parse(await machine.run('quorate invite bob --role writer --yes --json'));
    await quorate('deploy --yes');
    await machine.run(`CODE='${code}' quorate join '${link}' --code-env CODE --out bob`);
  }
  await quorate('upkeep --install');
  await runTimer();
  const release = () => h1.run(`readlink /usr/local/bin/${hasPortal ? 'quorate' : 'etcd'}`);
  const certificate = () => h1.run('cat /etc/quorate/server.crt');
  const [releaseBefore, certificateBefore] = [await release(), await certificate()];
  await quorate('cert renew --all');

  // The uploads of 0.1.0 make a folder unreadable for a moment, which can crash its own members.
  const updatedAt = Date.now();
  await install(t, booted, machine, main);
  const takeOver = async (): Promise<void> => {
    // The night after Quorate was updated.
    await runTimer();
    t.not(await certificate(), certificateBefore);
    t.is(await release(), releaseBefore);
    await quorate('deploy --yes');
  };
  await underLoad(t, hosts, dir, takeOver, updatedAt);
  t.is((await release()) !== releaseBefore, hasPortal);
  await machine.run('rm -r quorate/run');
  t.regex(await quorate('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);
  const { tasks, next } = JSON.parse(await machine.run('quorate upkeep --status --json'));
  t.deepEqual([tasks.backups.errors, tasks.hosts.errors], [[], []]);
  t.true(Date.parse(next) > Date.now());
  t.is(await h1.run('systemctl show --value -p NRestarts quorate etcd | grep -vx -e 0 -e "" || true'), '');
  if (hasPortal) await quorate('user renew bob');
});

onServers.serial(`0.2.0 with a portal, timers and two administrators upgrades under load: ${engine}`, async (t) => {
  const { booted, hosts, machine, dir, quorate: ann, runTimer, onboard, putAs } = await bootSite(t, engine);
  const [h1] = hosts.servers;
  const admins = [];
  for (const name of ['ann', 'bob']) {
    const identity = await generateX25519Identity();
    await writeFile(join(machine.disk, `root/${name}.txt`), `${identity}\n`, { mode: 0o600 });
    admins.push(`{ name: ${name}, key: ${await identityToRecipient(identity)} }`);
  }
  await appendFile(
    join(dir, 'quorate.yaml'),
    `admins: [${admins.join(', ')}]\nupkeep: { onHosts: true }\nportal: { host: ${h1.address}, member: m1 }\n`,
  );
  const runAllTimers = async (): Promise<void> => {
    for (const host of hosts.servers) await host.run('systemctl start quorate-upkeep');
    await runTimer();
  };
  const portalProgram = () => h1.run('readlink /proc/$(systemctl show --value -p MainPID quorate-portal)/exe');

  const previous = await releasedMain('0.2.0');
  await install(t, booted, machine, previous);
  await ann(engine === 'etcd' ? 'deploy --yes --etcd etcd' : 'deploy --yes');
  for (const name of ['stayer', 'leaver']) await onboard(name);
  await ann('upkeep --install');
  await runAllTimers();
  const { fingerprint } = JSON.parse(await machine.run('quorate status --json'));
  await machine.run(`echo '# ${fingerprint}' | tee -a ann.txt bob.txt`);
  await ann(`--dir bob pull --identity bob.txt --host admin@${h1.address}`);
  t.regex(await portalProgram(), /\/0\.2\.0/);
  t.is(await putAs('leaver'), 'OK\n');

  // Bob updates his copy of Quorate later than Ann.
  await machine.run('cp -a /opt/quorate previous');
  await install(t, booted, machine, main);
  await machine.run('mv previous/* /opt/quorate/');
  const oldBob = (words: string) => machine.run(`/opt/quorate/0.2.0*/bin/quorate --dir bob ${words} 2>&1`);
  const bob = (words: string) => ann(`--dir bob ${words}`);
  await underLoad(t, hosts, dir, async () => {
    await runAllTimers();
    await ann('deploy --yes');
    await ann('apply --yes');
    await ann('upkeep --install --identity ann.txt');
    await oldBob('pull --identity bob.txt');
    await oldBob('user remove leaver --yes');
    await runAllTimers();
    // Bob's copy has no record of the applied plan, and the files of his release.
    await ann('apply --yes');
    await onboard('newcomer');
    await bob('pull --identity bob.txt');
  });

  t.notRegex(await portalProgram(), /\/0\.2\.0/);
  // The included store's hosts lack the newcomer in their file of initial users. The upload is recorded on the host.
  const uploaded = `-name ${memberFiles.access} -o -name deployment`;
  const otherFiles = () =>
    h1.run(`find /etc/quorate* /etc/systemd/system/ ${uploaded} -o -type f -exec sha256sum {} + | sort`);
  const filesBefore = await otherFiles();
  t.notRegex(await bob('deploy --yes'), /restart/);
  t.is(await otherFiles(), filesBefore);
  t.is((await bob('deploy')).match(/: up to date\n/g)?.length, 3);
  // A kit renews although the DIR beside it is now outdated.
  await ann('user renew stayer');
  t.deepEqual(await Promise.all(['stayer', 'newcomer', 'leaver'].map(putAs)), ['OK\n', 'OK\n', 'rejected\n']);
  t.regex(await bob('access history'), /^leaver +writer +([\d-]+ \d\d:\d\d +){2}/m, 'the role has an end');
  await bob('doctor');
});

const upgrades = [
  ['0.5.0', engine],
  ['0.6.0', engine],
  ['0.7.0', engine],
  ['0.8.0', engine],
  ['0.9.0', 'included'],
  ['0.9.0', 'etcd'],
] as const;

for (const [release, engine] of upgrades)
  onServers.serial(`${release} with users upgrades under load: ${engine}`, async (t) => {
    const { booted, hosts, machine, dir, quorate, onboard, putAs } = await bootSite(t, engine);
    const [h1] = hosts.servers;
    await appendFile(
      join(dir, 'quorate.yaml'),
      `upkeep: { onHosts: true }\nportal: { host: ${h1.address}, member: m1 }\n`,
    );
    const programOf = (host: Server, unit: string): Promise<string> =>
      host.run(`readlink /proc/$(systemctl show --value -p MainPID ${unit})/exe`);

    await install(t, booted, machine, await releasedMain(release));
    await quorate(engine === 'etcd' ? 'deploy --yes --etcd etcd' : 'deploy --yes');
    await onboard('invited');
    for (const name of ['added', 'removed']) {
      await quorate(`user add ${name} --role writer --yes`);
      await machine.run(`cp -r quorate/users/${name} .`);
    }
    await quorate('user remove removed --yes');
    t.true((await programOf(h1, 'quorate-portal')).includes(`/${release}-`));

    await install(t, booted, machine, main);
    await underLoad(t, hosts, dir, async () => {
      await quorate('status');
      t.regex(await quorate('apply --live --yes'), /demo matches its plan/);
      await quorate('user renew invited');
      await onboard('newcomer');
    });

    const programs = [await programOf(h1, 'quorate-portal')];
    if (engine === 'included') for (const host of hosts.servers) programs.push(await programOf(host, 'quorate'));
    for (const program of programs) t.true(program.includes(`/${version()}-`), program);
    for (const name of ['invited', 'added', 'newcomer']) t.is(await putAs(name), 'OK\n', name);
    t.is(await putAs('removed'), 'rejected\n');
  });

onServers.serial(`0.4.0 with an application and an invited user moves to P-384 under load: ${engine}`, async (t) => {
  const { booted, hosts, machine, dir, quorate, onboard, putAs } = await bootSite(t, engine);
  const [h1] = hosts.servers;
  const planFile = join(dir, 'quorate.yaml');
  const plan = `${await readFile(planFile, 'utf8')}upkeep: { onHosts: true }\n`;
  await writeFile(planFile, `${plan}portal: { host: ${h1.address}, member: m1 }\n`);
  await install(t, booted, machine, await releasedMain('0.4.0'));
  await quorate(engine === 'etcd' ? 'deploy --yes --etcd etcd' : 'deploy --yes');
  await onboard('invited');
  await machine.run('cp -r invited old-invited && mkdir old && cp -r quorate/users/app old/');
  const withStatus = (words: string): Promise<string> => machine.run(`quorate ${words} 2>&1; echo "exit $?"`);

  await install(t, booted, machine, main);
  await underLoad(t, hosts, dir, async () => {
    t.regex(await quorate('apply --live --yes'), /demo matches its plan/);
    t.deepEqual(keyTypesIn(dir), ['prime256v1']);
    await appendFile(planFile, 'pki: { keyType: ecdsa-p384 }\n');
    t.regex(await withStatus('apply --live --yes'), /the keys below it: quorate cert rotate-ca/);
    t.regex(await withStatus('cert rotate-ca --yes'), /invited users have to renew .*: invited\n.*exit 2\n$/s);
    t.regex(await quorate('cert rotate-ca --status'), /invited: their kit still has its old key/);
    await quorate('user renew invited');
    t.notRegex(await quorate('cert rotate-ca --finish --yes'), /invited:/);
  });

  await quorate('user renew invited');
  t.is(await putAs('invited'), 'OK\n');
  t.regex(await quorate('apply --live --yes'), /demo matches its plan/);
  t.deepEqual(keyTypesIn(dir, /^retired/), ['secp384r1']);
  t.deepEqual(keyTypesIn(join(machine.disk, 'root/invited')), ['secp384r1']);
  for (const host of hosts.servers) {
    const files = await host.run('find /etc/quorate* /etc/etcd* -type f -exec cat {} + 2>/dev/null || true');
    t.deepEqual(keyTypesOfText(files), ['secp384r1'], host.address);
    // With the new CA file, so that it is the member that rejects them.
    for (const kit of ['old-invited/invited', 'old/app/app']) {
      const files = `--cacert invited/ca.crt --cert ${kit}.crt --key ${kit}.key`;
      t.is(
        await machine
          .run(`./etcdctl --debug --endpoints ${host.address}:2379 ${files} get /app/a`)
          .catch(expectRefusal),
        'rejected\n',
      );
    }
  }
});
