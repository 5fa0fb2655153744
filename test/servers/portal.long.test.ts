import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { engineNames } from '../../wizard/plan/values.js';
import { until } from '../interop/until.js';
import { adminOf, programOf } from './quorate.js';
import { bootServers, onServers } from './servers.js';

for (const engine of engineNames)
  onServers.serial(`deploy runs the portal beside a member, moves it, and removes it: ${engine}`, async (t) => {
    t.timeout(900_000);
    const servers = await bootServers(t, 3);
    const { dir, quorate, done } = await adminOf(t, servers, engine);
    const [h1, h2] = servers.servers;
    await done('deploy', '--yes', ...programOf(engine));
    t.regex(await done('invite', 'ann', '--role', 'writer'), /the portal must be running: quorate deploy/);
    await done('deploy', '--yes');
    t.regex(await done('deploy'), /m1 \(10\.78\.0\.11\): up to date\n/);
    const { link, code } = JSON.parse((await quorate('invite', 'ann', '--json')).stdout);
    process.env.CODE = code;
    const kit = join(dir, 'ann');
    await done('join', link, '--code-env', 'CODE', '--out', kit);
    t.regex((await quorate('user', 'kit', kit)).stdout, /signed in as ann, with the roles writer/);
    t.regex(await h1.run('systemd-analyze security --no-pager quorate-portal | tail -n 1'), /: 1\.\d OK/);

    const plan = join(dir, 'quorate.yaml');
    const edit = async (change: (text: string) => string) => writeFile(plan, change(await readFile(plan, 'utf8')));
    await edit((text) =>
      text.replace(`\n  host: ${h1.address}`, `\n  host: ${h2.address}`).replace('member: m1', 'member: m2'),
    );
    const [, address = ''] = /renew\.sh --portal '(.*)'/.exec(await done('deploy', '--yes')) ?? [];
    t.is(
      await h1.run(
        'ls -d /opt/quorate-tools /etc/systemd/system/quorate-portal.service /etc/quorate/portal 2>/dev/null || true',
      ),
      '',
    );
    await done('member', 'remove', 'm1', '--yes');
    await until(
      'the kit renews at the moved portal',
      async () => (await quorate('user', 'renew', kit, '--portal', address)).code === 0,
    );
    await done('user', 'kit', kit);

    await edit((text) => text.replace(/^portal:\n(?: .*\n)*/m, ''));
    await done('deploy', '--yes');
    t.is(await h2.run('systemctl is-active quorate-portal || true'), 'inactive\n');
    t.regex(await done('deploy'), /m2 \(10\.78\.0\.12\): up to date\n/);
  });
