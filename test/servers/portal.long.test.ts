import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { engineNames } from '../../wizard/plan/values.js';
import { until } from '../interop/until.js';
import { adminOf, programOf } from './quorate.js';
import { bootServers, onServersWith, type Server } from './servers.js';

/** The kit renews itself: for a user with systemd or cron, and for a service. */
async function checkSchedules(t: ExecutionContext, machine: Server, kit: string): Promise<void> {
  const folder = "/home/ann/it's 100% $mine";
  const asAnn = (line: string): Promise<string> =>
    machine.run(
      `runuser -u ann -- env HOME=/home/ann XDG_RUNTIME_DIR=/run/user/$(id -u ann) sh -c 'cd /home/ann/it* && ${line}'`,
    );
  await machine.run('useradd --create-home ann && loginctl enable-linger ann');
  await cp(kit, join(machine.disk, folder), { recursive: true });
  await cp(kit, join(machine.disk, 'srv/kit'), { recursive: true });
  await machine.run('chown -R ann: /home/ann');
  await until('her systemd runs', async () => (await asAnn('systemctl --user is-system-running || true')) !== '');
  const renewsWhenDue = async (run: (line: string) => Promise<string>, job: string): Promise<void> => {
    const before = await run('cksum ann.crt');
    await run(job);
    t.is(await run('cksum ann.crt'), before);
    await run(`touch -d yesterday ann.crt && ${job}`);
    t.not(await run('cksum ann.crt'), before);
  };
  const timerIn = (output: string): string => /timer (\S+)\.timer renews/.exec(output)?.[1] ?? '';
  const timer = timerIn(await asAnn('sh renew.sh --daily'));
  t.regex(await asAnn('systemctl --user list-timers --no-pager'), new RegExp(`${timer}\\.timer`));
  await renewsWhenDue(asAnn, `systemctl --user start ${timer}.service`);
  t.notRegex(await asAnn('sh renew.sh --stop && systemctl --user list-timers --all --no-pager'), /quorate/);

  const asRoot = (line: string): Promise<string> => machine.run(`cd /srv/kit && ${line}`);
  await renewsWhenDue(
    asRoot,
    `systemctl start ${timerIn(await asRoot("sh renew.sh --daily --reload 'echo >>reloads'"))}.service`,
  );
  t.is(await asRoot('wc -l <reloads'), '2\n');

  await machine.run('install -d -m 1730 -g crontab /var/spool/cron/crontabs');
  await asAnn('echo "0 0 * * * true" | crontab - && for _ in 1 2; do XDG_RUNTIME_DIR=/none sh renew.sh --daily; done');
  t.regex(await asAnn('crontab -l'), /^0 0 \* \* \* true\n\d+ \* \* \* \* .*renew\.sh' --if-due .*\n$/);
  // cron removes the backslash before a percent sign.
  await renewsWhenDue(asAnn, 'crontab -l | tail -n 1 | cut -d" " -f6- | sed "s/.%/%/" | sh');
}

for (const engine of engineNames)
  onServersWith('crontab').serial(
    `deploy runs the portal beside a member, moves it, and removes it: ${engine}`,
    async (t) => {
      t.timeout(900_000);
      const servers = await bootServers(t, 3);
      const { dir, quorate, done } = await adminOf(t, servers, engine);
      const [h1, h2, h3] = servers.servers;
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
      if (engine === 'included') await checkSchedules(t, h3, kit);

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
    },
  );
