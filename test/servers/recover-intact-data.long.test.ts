// Members that do not serve, although nothing is wrong with their data; and hosts that return.

import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually } from './node.ts';
import { adminOf, programOf } from './quorate.ts';
import { fromRunbook } from './runbook.ts';
import { onServers, type Server } from './servers.ts';

const engine = testEngine();

const inSubnet = ({ address }: Server, subnet: number): string => address.replace('.0.', `.${subnet}.`);

/** Reboots the server with an address in another subnet. ssh still knows its host key, and its name. */
async function readdress(server: Server, subnet: number, sshConfig: string): Promise<void> {
  const knownHosts = join(dirname(sshConfig), 'known_hosts');
  const key = await readFile(join(server.disk, 'etc/ssh/ssh_host_ed25519_key.pub'), 'utf8');
  await appendFile(knownHosts, `${inSubnet(server, subnet)} ${key}`);
  await appendFile(sshConfig, `Host ${server.name}\n  HostName ${server.name}-ipv6\n`);
  await server.run(`sed -i 's/add 10.78.[0-9.]*/add ${inSubnet(server, subnet)}/' /etc/systemd/system/address.service`);
  await server.stop();
  await server.boot();
}

const unit = engine === 'etcd' ? 'etcd' : 'quorate';

onServers.serial(`hosts at new addresses keep their data, in one command: ${engine}`, async (t) => {
  const booted = await bootInstalledServers(t, 3);
  const { servers, sshConfig } = booted;
  const { dir, quorate, runOk } = await adminOf(t, booted, engine);
  await runOk('deploy', '--yes', ...programOf(engine));
  await runOk('kv', 'put', '/app/a', 'kept');
  await Promise.all(servers.map((server) => readdress(server, 1, sshConfig)));
  t.regex((await quorate('recover', '--yes')).stderr, /new addresses.*--replace m1=ADDRESS m2=ADDRESS m3=ADDRESS/);

  const addresses = Object.fromEntries(servers.map((server, at) => [`10.0.1.${at + 1}`, inSubnet(server, 1)]));
  const words = [...(await fromRunbook('recover --replace m1=10.0.1.1', addresses)), '--yes'];
  const began = performance.now();
  t.regex(await runOk(...words), /have their data, but new addresses/);
  t.log(`recovered in ${Math.round((performance.now() - began) / 1000)} s`);
  t.regex(await runOk(...words), /needs no recovery/);

  // This time the plan is edited first.
  await Promise.all(servers.map((server) => readdress(server, 2, sshConfig)));
  const plan = join(dir, 'quorate.yaml');
  await writeFile(plan, (await readFile(plan, 'utf8')).replaceAll('10.78.1.', '10.78.2.'));
  t.regex((await quorate('recover', '--yes')).stderr, /new addresses.*--replace m1=ADDRESS/);
  await runOk('recover', '--replace', ...servers.map((server, at) => `m${at + 1}=${inSubnet(server, 2)}`), '--yes');
  await runOk('plan');
  t.notRegex(await runOk('status'), /its host lacks/);
  t.is((await quorate('kv', 'get', '/app/a', '--as', 'app')).stdout, '/app/a\nkept\n');
});

onServers.serial(`a full disk is named, and its data is kept: ${engine}`, async (t) => {
  const booted = await bootInstalledServers(t, 3);
  const [, h2] = booted.servers;
  const { quorate, runOk } = await adminOf(t, booted, engine);
  const data = `/var/lib/${unit}`;
  await h2.run(`mkdir ${data} && mount -t tmpfs -o size=2g,mode=700 data ${data}`);
  await runOk('deploy', '--yes', ...programOf(engine));
  await runOk('kv', 'put', '/app/a', 'kept');
  await h2.run(
    `systemctl stop ${unit}; mount -o remount,size=$(df -k --output=used ${data} | tail -n 1 | tr -d ' ')k ${data}`,
  );
  t.regex((await quorate('doctor')).stdout, /client port of m2: .*next: quorate recover --dry-run/s);
  t.regex((await quorate('recover', '--dry-run')).stderr, /the data disk of m2 is full/);
  const { code, stderr } = await quorate('recover', '--yes');
  t.is(code, 1);
  t.regex(
    stderr,
    /the data disk of m2 is full; nothing was changed\n {2}m2: only 0(\.0)? MB are free in \/var\/lib\/.*\nhint: free some space/,
  );
  t.regex(await h2.run('quorate recover 2>&1 || true'), engine === 'etcd' ? /not found/ : /this is a member's host/);

  await h2.run(`mount -o remount,size=2g ${data}`);
  t.regex(await runOk('recover', '--yes'), /what may be lost: nothing\n/);
  t.notRegex(await h2.run(`ls ${data}`), /retired/);
});

onServers.serial('hosts that return after a restore are reported, and recover stops them', async (t) => {
  const booted = await bootInstalledServers(t, 3);
  const [, h2, h3] = booted.servers;
  const { dir, quorate, runOk } = await adminOf(t, booted, 'etcd');
  await runOk('deploy', '--yes', ...programOf('etcd'));
  await runOk('snapshot', 'save', join(dir, 'saved.db'));
  await Promise.all([h2.stop(), h3.stop()]);
  t.regex(await runOk('recover', '--yes', '--backup', join(dir, 'saved.db'), '--drop', 'm2', 'm3'), /wipe them first/);
  await Promise.all([h2.boot(), h3.boot()]);
  await eventually(async () => {
    const said = (await quorate('status')).stderr;
    if (!/given up are back, and serve clients: \S+, \S+/.test(said)) throw new Error(said);
  }, 30);
  await runOk('recover', '--yes');
  for (const host of [h2, h3])
    t.is(await host.run('systemctl is-active etcd || ls /var/lib/etcd'), 'inactive\nmember\n');
});
