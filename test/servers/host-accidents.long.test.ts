// Common accidents on one member's host. Each is repaired, or gets a hint that repairs it.

import { copyFile, cp } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually } from './node.ts';
import { adminOf, programOf, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';

const engine = testEngine();

onServers.serial(`recover repairs or explains accidents on a host: ${engine}`, async (t) => {
  const booted = withCommandHost(t, await bootInstalledServers(t, 3));
  const [, host] = booted.servers;
  const [unit, database] = engine === 'etcd' ? ['etcd', 'member/snap/db'] : ['quorate', 'store/data.mdb'];
  const data = `/var/lib/${unit}`;
  const { dir, quorate, runOk } = await adminOf(t, booted, engine);
  const refusal = async (command: string): Promise<string> => (await quorate(command, '--yes')).stderr;
  const whileStopped = (script: string) =>
    host.run(`systemctl stop ${unit} && ${script} && systemctl start --no-block ${unit}`);
  const crashAfter = async (script: string): Promise<void> => {
    await whileStopped(script);
    await eventually(() => host.run(`[ $(systemctl show --value --property=NRestarts ${unit}) -gt 0 ]`), 30);
  };
  await runOk('deploy', '--yes', ...programOf(engine));
  await runOk('kv', 'put', '/app/a', 'kept');

  // As after root has copied a file into the data folder.
  await crashAfter(`chown root: ${data}/${database}`);
  t.regex(await runOk('recover', '--yes'), /what may be lost: nothing\n/);
  t.notRegex(await host.run(`ls ${data}`), /retired/);

  await crashAfter('systemd-run --quiet --unit=other --socket-property=ListenStream=2379 sleep 600');
  t.regex(await refusal('recover'), /\nhint: on the host of m2, stop the program that uses that port/);
  await host.run('systemctl stop other.socket other.service');
  await runOk('recover', '--yes');

  // With more cores, a crash of etcd prints more stack traces.
  await host.run('systemctl set-environment GOMAXPROCS=32');
  await crashAfter(`truncate --size=8192 ${data}/${database}`);
  t.regex(await runOk('recover', '--yes', '--verbose'), /is damaged.*m2 has joined/s);

  await crashAfter(`rm -r ${data}/*`);
  t.regex(await runOk('recover', '--yes', '--verbose'), /m2 has joined/);

  const [snapshot, restored] = [join(dir, 'saved.db'), join(dir, 'one-member')];
  const peers = booted.servers.map(({ address }, at) => `m${at + 1}=https://${address}:2380`);
  const flags = `--name m2 --initial-cluster ${peers} --initial-advertise-peer-urls https://${host.address}:2380`;
  await runOk('snapshot', 'save', snapshot);
  await runOk('snapshot', 'restore', snapshot, '--keep-users', '--data-dir', restored, ...flags.split(' '));
  await cp(restored, join(host.disk, 'root/restored'), { recursive: true });
  await whileStopped(`rm -r ${data}/* && mv /root/restored/* ${data}`);
  t.regex(await refusal('recover'), /another cluster.*quorate recover --replace m2/s);
  await runOk('recover', '--yes', '--replace', 'm2');

  const other = await adminOf(t, booted, engine);
  await other.runOk('apply');
  for (const file of ['ca.crt', 'server.crt', 'server.key', 'peer.crt', 'peer.key'])
    await copyFile(join(other.dir, 'members/m2/etc/quorate', file), join(host.disk, 'etc/quorate', file));
  await whileStopped('systemctl restart quorate-certificates');
  for (const command of ['deploy', 'recover'])
    t.regex(await refusal(command), /\nhint: .*deploy --replace-ca .*kits keep working/, command);
  await runOk('deploy', '--replace-ca', '--yes');

  await runOk('status');
  t.is((await quorate('kv', 'get', '/app/a', '--as', 'app')).stdout, '/app/a\nkept\n');
});
