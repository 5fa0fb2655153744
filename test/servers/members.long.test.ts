import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { switchReleaseCommand, writeReleaseFile } from '../../wizard/members/packaging/archive.ts';
import { ownPlatform } from '../../wizard/members/packaging/own-platform.ts';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { findInPath } from '../../wizard/util/find-in-path.ts';
import { version } from '../../wizard/version.ts';
import { testEngine } from '../support/engines.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { bootServers, onServers, type Server } from './servers.ts';

const engine = testEngine();

const unitOf = (engine: EngineName): string => (engine === 'etcd' ? 'etcd' : 'quorate');

/** The included store's program, made by the first test that needs it. */
let unpacked: string | undefined;
test.after.always(() => void (unpacked === undefined || rmSync(unpacked, { recursive: true })));

async function programFolder(): Promise<string> {
  if (unpacked !== undefined) return unpacked;
  unpacked = mkdtempSync(join(tmpdir(), 'quorate-program-'));
  const archive = join(unpacked, 'program.tar.gz');
  await writeReleaseFile(archive, ownPlatform());
  await execute('tar', ['-xzf', archive, '-C', unpacked]);
  return unpacked;
}

/** Copies the engine's program to the servers. */
async function installProgram(engine: EngineName, servers: readonly Server[]): Promise<void> {
  if (engine === 'etcd') {
    const program = await findInPath('etcd');
    for (const { disk } of servers) copyFileSync(program ?? '', join(disk, 'usr/local/bin/etcd'));
    return;
  }
  const program = join(await programFolder(), 'opt');
  for (const { disk } of servers) await execute('cp', ['-r', program, disk]);
  await Promise.all(servers.map((server) => server.run(switchReleaseCommand(version()))));
}

/**
 * Makes the files of a cluster.
 * @returns DIR
 */
async function apply(t: ExecutionContext, engine: EngineName, members: readonly string[]): Promise<string> {
  const dir = temporaryFolder(t);
  const plan = `version: 1
cluster: { name: demo, engine: ${engine}, run: systemd }
members: [${members.map((member, index) => `{ name: m${index + 1}, ${member} }`).join(', ')}]
`;
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  await execute(process.execPath, [main, 'apply', '--yes', '--dir', dir]);
  return dir;
}

/** Installs a member's tree as configuration management would. */
const installLine = (dir: string, member: string, host: string, unit: string): string =>
  `tar -cC ${dir}/members/${member} etc | ssh root@${host} 'tar -xC / --no-same-owner && systemctl daemon-reload && systemctl enable --now ${unit}'`;

/** Type=exec: a unit is active before the member serves. */
const servingOn = (port: number): string =>
  `timeout 30 sh -c 'until ss -Hltn sport = ${port} | grep -q .; do sleep 0.1; done'`;
const serving = servingOn(2379);

const serialIn = (path: string): string => new X509Certificate(readFileSync(path)).serialNumber;
const requests = fileURLToPath(new URL('requests.ts', import.meta.url));

const unit = unitOf(engine);
onServers.serial(
  `${engine} members start one after the other, reload copied certificates, and survive a power cut`,
  async (t) => {
    const { servers, admin } = await bootServers(t, 3);
    const [h1] = servers;
    await installProgram(engine, servers);
    // Names with IPv6 addresses only; on the first host also a port below 1024 and a disk for the data.
    const hosts = ['h1-ipv6', 'h2-ipv6', 'h3-ipv6'];
    const dir = await apply(t, engine, [
      `host: ${hosts[0]}, clientPort: 443`,
      `host: ${hosts[1]}`,
      `host: ${hosts[2]}`,
    ]);
    await h1.run(
      `mkdir -p /srv/data/lost+found /var/lib/${unit}; echo /srv/data /var/lib/${unit} none bind >>/etc/fstab; mount -a`,
    );

    const lines = hosts.map((host, index) => installLine(dir, `m${index + 1}`, host, unit));
    await execute(...admin('sh', '-ec', lines.join('\n')));
    if (engine === 'etcd') await execute(...admin(process.execPath, main, 'bootstrap', '--dir', dir));
    await h1.run(servingOn(443));

    await execute(process.execPath, [main, 'cert', 'renew', 'm1', '--new-key', '--dir', dir]);
    const serial = serialIn(join(dir, 'members/m1/etc/quorate/server.crt'));
    const writing = execute(...admin(process.execPath, requests, 'h1-ipv6', '443', join(dir, 'users/root'), serial));
    await execute(...admin('sh', '-ec', `tar -cC ${dir}/members/m1 etc | ssh h1 'tar -xC / --no-same-owner'`));
    const result = JSON.parse((await writing).stdout);
    t.like(result, { errors: [], serial });
    t.true(result.writes > 0);

    await h1.stop();
    await h1.boot();
    await h1.run(servingOn(443));
    const after = await execute(
      ...admin(process.execPath, requests, 'h1-ipv6', '443', join(dir, 'users/root'), serial),
    );
    t.like(JSON.parse(after.stdout), { errors: [], serial });
    t.regex(await h1.run(`findmnt -no SOURCE /var/lib/${unit}; ls -A /srv/data`), /srv\/data/);
  },
);

/** The unit of the first version, without its sandbox. */
const firstUnit = `[Service]
Type=exec
EnvironmentFile=/etc/quorate/member.env
ExecStart=quorate serve
Restart=on-failure
DynamicUser=yes
StateDirectory=quorate
StateDirectoryMode=0700
WorkingDirectory=/var/lib/quorate
${['ca.crt', 'server.crt', 'server.key', 'peer.crt', 'peer.key', 'initial-access.json']
  .map((name) => `LoadCredential=${name}:/etc/quorate/${name}`)
  .join('\n')}
[Install]
WantedBy=multi-user.target
`;

onServers.serial(
  "a host with the first version's unit goes on with its data, which can be restored onto a disk of its own",
  async (t) => {
    const { servers, admin } = await bootServers(t, 1);
    const [h1] = servers;
    await installProgram('included', servers);
    const dir = await apply(t, 'included', [`host: ${h1.address}`]);
    const tree = (name: string): string => join(dir, 'members/m1/etc', name);
    const install = async () => {
      await execute(...admin('sh', '-ec', installLine(dir, 'm1', h1.address, 'quorate')));
      await h1.run(serving);
    };
    const kv = (...args: string[]) => execute(...admin(process.execPath, main, 'kv', ...args, '--dir', dir));

    const [unit, settings] = ['systemd/system/quorate.service', 'quorate/member.env'].map(tree) as [string, string];
    writeFileSync(unit, firstUnit);
    writeFileSync(
      settings,
      readFileSync(settings, 'utf8').replaceAll('/run/quorate/', '/run/credentials/quorate.service/'),
    );
    await install();
    await kv('put', 'kept', 'yes');
    t.is(await h1.run('readlink /var/lib/quorate'), 'private/quorate\n');

    await execute(process.execPath, [main, 'apply', '--dir', dir]);
    await install();
    t.is((await kv('get', 'kept')).stdout, 'kept\nyes\n');
    await h1.run(`systemctl restart quorate; ${serving}`);
    t.is((await kv('get', 'kept')).stdout, 'kept\nyes\n');
    t.is(await h1.run('stat -c "%F %U" /var/lib/quorate'), 'directory quorate\n');

    const snapshot = join(h1.disk, 'srv/demo.db');
    await execute(...admin(process.execPath, main, 'snapshot', 'save', snapshot, '--dir', dir));
    await h1.run('systemctl stop quorate; mkdir -p /srv/disk/lost+found; mount --bind /srv/disk /var/lib/quorate');
    const peer = `https://${h1.address}:2380`;
    const member = `--name m1 --initial-cluster m1=${peer} --initial-advertise-peer-urls ${peer} --initial-cluster-token demo`;
    await h1.run(
      `quorate snapshot restore /srv/demo.db --keep-users --data-dir /var/lib/quorate ${member}; systemctl start quorate; ${serving}`,
    );
    t.is((await kv('get', 'kept')).stdout, 'kept\nyes\n');
    t.is(await h1.run('ls -A /srv/disk'), 'log\nlost+found\nmember\nrestored.json\nsnapshots\nstore\n');
  },
);
