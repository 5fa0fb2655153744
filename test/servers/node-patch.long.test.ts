import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defaultNodeVersion } from '../../wizard/members/packaging/node-versions.ts';
import { engineText } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import '../support/restore-environment.ts';
import { oldNodeVersion, versionImitation, writeNodeMirror } from '../wizard/members/packaging/node-mirror.ts';
import { adminIn, programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { copyInstaller, stateOf } from './site.ts';
import { serveOnNetwork } from './workstation.ts';

interface Finding {
  readonly code: string;
  readonly where: string;
  readonly next: string;
}

for (const engine of ['included', 'etcd'] as const) {
  onServers.serial(`the command that status prints replaces an outdated Node.js: ${engine}`, async (t) => {
    const network = await bootServers(t, 1);
    const [host] = network.servers;
    const mirror = temporaryFolder(t);
    writeNodeMirror(mirror, defaultNodeVersion);
    await serveOnNetwork(t, network, 'python3', '-u', '-m', 'http.server', '--directory', mirror, '80');
    const useMirror = (path: string): void => {
      process.env.NODEJS_ORG_MIRROR = `http://10.78.0.1${path}`;
      process.env.XDG_CACHE_HOME = temporaryFolder(t);
    };
    for (const folder of [mirror, join(host.disk, 'opt')])
      await writeFile(join(folder, 'version.cjs'), versionImitation);
    await host.run('systemctl set-environment NODE_OPTIONS=--require=/opt/version.cjs');
    process.env.NODE_OPTIONS = `--require=${mirror}/version.cjs`;
    const admin = await adminIn(t, network);
    const plan = `version: 1
cluster: { name: demo, ${engineText(engine)}, run: systemd, ssh: { config: ${network.sshConfig} } }
members: [{ name: m1, host: ${host.address} }]
portal: { host: ${host.address}, member: m1 }
upkeep: { onHosts: true }
`;
    await writeFile(join(admin.dir, 'quorate.yaml'), plan);
    const findOutdated = async (): Promise<readonly Finding[]> => {
      await host.run('systemctl start quorate-upkeep');
      const { findings } = JSON.parse((await admin.quorate('status', '--json')).stdout);
      return findings.filter(({ code }: Finding) => code.startsWith('node-'));
    };

    useMirror('/empty');
    const first = await admin.runOk('deploy', '--yes', ...programOf(engine));
    t.is(first.match(/warning: continuing without Node\.js/g)?.length, 1, first);
    const found = await findOutdated();
    t.deepEqual(
      found.map(({ where }) => where),
      engine === 'etcd' ? ['m1', 'the portal'] : ['m1'],
    );
    t.regex(
      (await admin.quorate('doctor')).stdout,
      new RegExp(`^warning m1: .* outdated Node.js ${oldNodeVersion}`, 'm'),
    );

    useMirror('');
    await admin.runOk('deploy', '--yes');
    t.deepEqual(await findOutdated(), found);
    const [, ...words] = found[0]?.next.split(' ') ?? [];
    const preview = await admin.runOk(...words, '--dry-run');
    t.is(preview.includes(`Node.js ${defaultNodeVersion})`), engine === 'included', preview);
    await admin.runOk(...words, '--yes');
    t.deepEqual(await findOutdated(), []);
    for (const unit of engine === 'etcd' ? ['quorate-portal'] : ['quorate', 'quorate-portal']) {
      const end = await host.run(`tail -c 32 /proc/$(systemctl show --value -p MainPID ${unit})/exe`);
      t.true(end.endsWith(`imitates ${defaultNodeVersion}`), unit);
    }

    // Another administrator, who can't download it.
    useMirror('/empty');
    const before = await stateOf(host);
    t.notRegex(await admin.runOk('deploy', '--yes'), /(?<!this machine's )Node\.js(?! \d+$)/m);
    t.is(await stateOf(host), before);
    t.deepEqual(await findOutdated(), []);
    await copyInstaller(admin, host, 'install.sh');
    const installed = await host.run('sh install.sh 2>&1');
    t.regex(installed, /keeping the installed release.*needs no restart/s);
    t.notRegex(installed, /is replaced/);
    t.deepEqual(await findOutdated(), []);
  });
}
