import { copyFile, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import which from 'which';
import { quoteShell } from '#templates';
import { execute } from '../support/programs.ts';
import { bootInstalledServers } from './installed.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith, type Server, type Servers } from './servers.ts';
import { installQuorate } from './workstation.ts';

const withSchedulers = onServersWith('crontab', 'pkcheck');

/** Waits longer than `until`: a kit's timer starts up to three and a half minutes after a boot. */
async function waitFor(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + 300_000;
  while (!(await holds())) {
    if (Date.now() > deadline) throw new Error(`timed out: ${what}`);
    await delay(1000);
  }
}

/**
 * Creates an account.
 * @returns what logs in over SSH, runs a command, and logs out
 */
async function addAccount({ admin }: Pick<Servers<0>, 'admin'>, machine: Server, user: string) {
  if (user !== 'root')
    await machine.run(`useradd -m ${user} && cp -r /root/.ssh ~${user} && chown -R ${user}: ~${user}`);
  return async (line: string): Promise<string> =>
    (await execute(...admin('ssh', `${user}@${machine.name}`, `exec 2>&1; ${line}`))).stdout;
}

/** As on a server without polkit, where only root may enable lingering. */
const denyLinger = (machine: Server): Promise<string> => machine.run('systemctl mask --now polkit');

/** A portal on one server, and another server for its users. */
async function portalAndMachine(t: ExecutionContext) {
  const booted = withCommandHost(t, await bootInstalledServers(t, 2));
  const [host, machine] = booted.servers;
  const { dir, quorate, runOk } = await adminIn(t, booted);
  await writeFile(
    join(dir, 'quorate.yaml'),
    `version: 1
cluster: { name: demo, run: systemd, ssh: { config: ${booted.sshConfig} } }
members: [{ name: m1, host: ${host.address} }]
portal: { host: ${host.address}, member: m1 }
access: { roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }] }
`,
  );
  await Promise.all([runOk('deploy', '--yes'), installQuorate(booted, machine)]);
  const addKit = async (user: string) => {
    const logIn = await addAccount(booted, machine, user);
    const name = `${user}-app`;
    const folder = `${user === 'root' ? '/root' : `/home/${user}`}/it's 100% $mine`;
    const { link, code } = JSON.parse((await quorate('invite', name, '--role', 'writer', '--json')).stdout)
      .invitations[0];
    await logIn(`CODE=${code} quorate join '${link}' --code-env CODE --out ${quoteShell(folder)}`);
    const certificate = join(machine.disk, folder, `${name}.crt`);
    return {
      run: (line: string) => logIn(`cd ${quoteShell(folder)} && ${line}`),
      certificate: () => readFile(certificate, 'utf8'),
      makeDue: () => utimes(certificate, 0, 0),
    };
  };
  return { booted, machine, addKit, quorate, runOk };
}

type Site = Awaited<ReturnType<typeof portalAndMachine>>;

/** One pasted line and the code read a key, and set up a kit that renews itself. */
async function checkPastedLine(t: ExecutionContext, { booted, machine, quorate, runOk }: Site): Promise<void> {
  await runOk('kv', 'put', '/app/first', 'value');
  const { terminal, code } = JSON.parse((await quorate('invite', 'ann', '--role', 'writer', '--json')).stdout)
    .invitations[0];
  const logIn = await addAccount(booted, machine, 'ann');
  await copyFile(await which('etcdctl'), join(machine.disk, 'home/ann/etcdctl'));
  // Neither Quorate nor Node.js is in her PATH.
  const tools =
    'mkdir bin && ln -s /usr/bin/* bin/ && rm -f bin/node* bin/quorate && ln -sf ~/etcdctl bin/ && PATH=$PWD/bin';
  const screen = await logIn(`${tools} && printf '${code}\\n\\n' | script -qec ${quoteShell(terminal)} /dev/null`);
  t.regex(screen, /timer .* renews this kit from now on.*^\/app\/first\s+connected to demo as ann\s/ms);

  const serial = (): Promise<string> => logIn('openssl x509 -noout -serial -in demo-ann-*/ann.crt');
  const first = await serial();
  await logIn("touch -d @0 demo-ann-*/ann.crt && systemctl --user start 'quorate*.service' --all");
  t.not(await serial(), first);
  t.is(await logIn('cd demo-ann-* && . ./ann.env && ~/etcdctl put /app/second 1'), 'OK\n');
  await logIn('cd demo-ann-* && sh renew.sh --stop');
}

/** A service's kit renews after a logout and a reboot. */
async function checkServiceKits(t: ExecutionContext, { machine, addKit }: Site): Promise<void> {
  const [shop, chat, wiki, root] = [
    await addKit('shop'),
    await addKit('chat'),
    await addKit('wiki'),
    await addKit('root'),
  ];
  const kits = [shop, chat, wiki, root];

  // This command works in the user's shell only.
  const failed = await shop.run(`MINE=1 sh renew.sh --daily --reload 'printenv MINE && touch reloaded'; echo $?; ls`);
  t.regex(failed, /reload command .* failed\nerror: the first renewal by \S+ failed.*\n1\n1\n.*reloaded/s);
  t.notRegex(failed, /from now on/);
  for (const kit of [shop, root]) {
    t.regex(await kit.run("sh renew.sh --daily --reload 'echo >>reloads'"), /timer .* also after a logout or reboot/);
    t.is(await kit.run('sh renew.sh --if-due && wc -l <reloads'), '1\n');
  }

  await denyLinger(machine);
  t.regex(
    await machine.run("su - chat -c 'sh it*/renew.sh --daily' 2>&1 || true"),
    /sudo loginctl enable-linger chat$/m,
  );
  const [, remedy = ''] = /only while chat is logged in.*: (.*)/.exec(await chat.run('sh renew.sh --daily')) ?? [];
  t.is(remedy, 'sudo loginctl enable-linger chat');
  await machine.run(remedy);

  // Once cron runs, it replaces a timer that would stop.
  t.regex(await wiki.run('sh renew.sh --daily'), /only while wiki is logged in/);
  await machine.run('install -d -m 1730 -g crontab /var/spool/cron/crontabs && systemctl start cron');
  const withCron = await wiki.run('echo "0 0 * * * true" | crontab - && sh renew.sh --daily');
  t.regex(withCron, /only until the next reboot.*: sudo systemctl enable cron\n/);
  await machine.run('sudo systemctl enable cron');
  t.regex(await wiki.run('sh renew.sh --daily --cron'), /cron renews .* also after a logout or reboot/);
  t.regex(await wiki.run('crontab -l'), /^0 0 \* \* \* true\n\d+ \* \* \* \* .*renew\.sh' --if-due .*\n$/);
  t.notRegex(await wiki.run('systemctl --user list-timers --all'), /quorate/);
  // Every minute instead of every hour. The timers stay as they are.
  await wiki.run("crontab -l | sed '2s/^[0-9]*/*/' | crontab -");

  await waitFor(
    'a logout stops the systemd of a user who does not linger',
    async () => (await machine.run('pgrep -xu wiki systemd || true')) === '',
  );
  for (const user of ['shop', 'chat']) t.not(await machine.run(`pgrep -xu ${user} systemd`), '');

  await machine.stop();
  const before = await Promise.all(kits.map((kit) => kit.certificate()));
  for (const kit of kits) await kit.makeDue();
  await machine.boot();
  for (const [at, kit] of kits.entries())
    await waitFor(`kit ${at} is renewed without a login`, async () => (await kit.certificate()) !== before[at]);
  for (const kit of kits) {
    t.is(await kit.run('. ./*.env && etcdctl put /app/a 1'), 'OK\n');
    await kit.run('sh renew.sh --stop');
  }
  t.is(await machine.run("find /etc/systemd /home/*/.config -name 'quorate-renew*'"), '');
  t.is(await wiki.run('crontab -l'), '0 0 * * * true\n');
}

withSchedulers.serial('kits renew themselves after one pasted line, and after a logout and a reboot', async (t) => {
  const site = await portalAndMachine(t);
  await checkPastedLine(t, site);
  await checkServiceKits(t, site);
});

withSchedulers.serial('upkeep counts as installed once systemd has run it', async (t) => {
  const booted = await bootServers(t, 1);
  const [machine] = booted.servers;
  await Promise.all([installQuorate(booted, machine), denyLinger(machine)]);
  const run = await addAccount(booted, machine, 'ada');
  await writeFile(
    join(machine.disk, 'home/ada/plan.yaml'),
    'version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: 127.0.0.1 }]\n',
  );
  await run('quorate init --yes --answers plan.yaml');
  const unit = 'quorate-upkeep-demo';

  // Each setting keeps systemd from running a command that works in a shell, as SELinux may.
  const dropIns = `.config/systemd/user/${unit}.service.d`;
  for (const [setting, reason] of [
    ['[Service]\nStandardInput=file:/root/passphrase', "systemd can't open the passphrase file"],
    ['[Service]\nExecStart=\nExecStart=/bin/false', 'its service failed with status 1'],
    ['[Unit]\nConditionPathExists=/nowhere', 'no run is recorded'],
  ]) {
    const output = await run(
      `mkdir -p ${dropIns}; echo '${setting}' >${dropIns}/a.conf; quorate upkeep --install; echo $?; quorate upkeep --status`,
    );
    t.regex(output, new RegExp(`error: .* has not run upkeep: ${reason}\nhint: .*\n1\n[^]*warning: .*${reason}`));
    t.notRegex(output, /installed/);
  }
  const installed = await run(`rm -r ${dropIns}; quorate upkeep --install; ls quorate/backups`);
  t.regex(installed, /installed .*first run succeeded.*hint: sudo loginctl enable-linger ada\n.*demo-\S+\.db/s);
  t.regex(await run(`systemctl --user disable ${unit}.timer; quorate upkeep --status`), /stops at the next reboot/);
  await machine.run('systemctl unmask polkit');
  t.notRegex(await run('quorate upkeep --install && quorate upkeep --status'), /warning/);

  const withoutPlan = 'quorate cert issue client ci && quorate upkeep --install 2>&1 && quorate upkeep --uninstall';
  t.regex(await machine.run(withoutPlan), /first run succeeded\nremoved /);

  await machine.stop();
  await machine.boot();
  const timerState = `runuser -u ada -- env XDG_RUNTIME_DIR=/run/user/$(id -u ada) systemctl --user is-active ${unit}.timer || true`;
  await waitFor('the timer is active without a login', async () => (await machine.run(timerState)) === 'active\n');
  // The local cluster did not survive the reboot.
  t.regex(
    await run('rm quorate/backups/*; quorate upkeep --install; echo $?'),
    /installed .*\nwarning: its first run failed: backups.*\n2\n$/,
  );
});
