import type { ExecutionContext } from 'ava';
import { defaultEtcdVersion } from '../../wizard/members/engine/etcd-versions.ts';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { confirmFlawedEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { choose } from '../support/tmux.ts';
import { writeEtcdMirror } from '../wizard/members/packaging/etcd-mirror.ts';
import { bootServers } from './servers.ts';
import {
  giveKey,
  installQuorate,
  keyPassphrase,
  openShell,
  type Shell,
  serveOnNetwork,
  slowMs,
} from './workstation.ts';

/** Answers ssh's question for the key's passphrase, which a command asks once. */
export async function typePassphrase(shell: Shell): Promise<void> {
  await shell.reply(/Enter passphrase for key \S+\s*/, keyPassphrase);
}

/** Answers ssh's questions at the first login to a host. */
export async function acceptHost(shell: Shell, host: string, hasPassphrase = true): Promise<void> {
  await shell.reply(new RegExp(`host '${host} [^?]*\\?`), 'yes');
  if (hasPassphrase) await shell.reply(/known hosts\.\s*Enter passphrase for key \S+/, keyPassphrase);
}

/** From `quorate` to a put by an invited colleague: unknown host keys, no root login, and a key with a passphrase. */
export async function wizardJourney(t: ExecutionContext, engine: EngineName): Promise<void> {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, laptop] = booted.servers;
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [h1, h2, h3], keyPassphrase)]);
  await laptop.run(`printf 'Host db3\\n  HostName ${h3.address}\\n' >/home/admin/.ssh/config`);
  if (engine === 'etcd') {
    const mirror = temporaryFolder(t);
    writeEtcdMirror(mirror, defaultEtcdVersion);
    await serveOnNetwork(t, booted, 'python3', '-u', '-m', 'http.server', '--directory', mirror, '80');
  }
  const shell = openShell(t, booted, laptop);
  await shell.start('QUORATE_ETCD_MIRROR=http://10.78.0.1 quorate');
  await choose(shell, 'Where will', 'on servers, installed over SSH');
  await choose(shell, 'Engine', engine);
  await shell.reply(/after ssh:/, `admin@${h1.address}, admin@fd78::12 db3`);
  for (const host of [h1.address, 'fd78::12', h3.address]) await acceptHost(shell, host, host === h1.address);
  if (engine === 'etcd') await choose(shell, 'Where do the servers get etcd', 'a download', slowMs);
  // An impatient Enter during the checks answers nothing.
  await shell.shows(/ok +db3/, slowMs);
  shell.press('Enter');
  if (engine === 'etcd') await confirmFlawedEtcd(shell, slowMs);
  await choose(shell, 'What will use it', 'my own applications', slowMs);
  await shell.reply(/Cluster name \(main\)/, '');
  await choose(shell, 'Install it now', 'Install');
  const screen = await shell.ends();
  t.regex(screen, /main is running as \S+, with mutual TLS and access control/);
  const [result = ''] = /^✔ main is running.*/ms.exec(screen.trimEnd()) ?? [];
  t.true(result.split('\n').length <= 24, 'the last screen fits 80 by 24');
  t.notRegex(screen, /renewal/);
  t.notRegex(screen, /ok +preflight.*ok +preflight/s);
  const end = await h2.run('openssl x509 -in /etc/quorate/server.crt -noout -enddate -dateopt iso_8601');
  const [, day = ''] = /=(\S+)/.exec(end) ?? [];
  const [, announced = ''] = /members and applications: until ([\d-]+)/.exec(screen) ?? [];
  // Midnight may have passed since the summary.
  t.true(Math.abs(Date.parse(day) - Date.parse(announced)) <= 86_400_000, screen);
  t.true(Date.parse(day) - Date.now() > 9 * 365 * 86_400_000);
  const [, connect = ''] = /\nConnect as app\n(.*\n.*)\n/.exec(screen) ?? [];
  t.regex(await shell.run(`(${connect.replace('\n', '; ')})`), /^OK$/m);

  await shell.start('quorate invite ann');
  await typePassphrase(shell);
  await choose(shell, 'What may ann do', 'what an existing role');
  await choose(shell, 'Which role', 'app-writer');
  await shell.reply(/End date[^✔]*/, '');
  await shell.reply(/Run it\? \(Y\/n\)/, '');
  await shell.reply(/on\s+m1\?\s+\(Y\/n\)/, '');
  const invitation = await shell.ends();
  const [, link, code = ''] = /with it\.\s+(https:\S+\/join\/\S+).*by phone\s+(\S+)/s.exec(invitation) ?? [];

  await laptop.run('useradd -m ann && cp -r /root/.ssh /home/ann/ && chown -R ann: /home/ann');
  const colleague = openShell(t, booted, laptop, 'ann');
  await colleague.start(`quorate join '${link}'`);
  await colleague.reply(/Enter the code[^✔]*/, code.slice(1));
  await colleague.reply(/warning: [^?]*\? Enter the code[^✔]*/, code);
  await colleague.reply(/automatically\?\s+\(Y\/n\)/, 'n');
  t.regex(await colleague.ends(), /connected to \S+ as ann/);
  t.regex(await colleague.run('. ./*-ann-*/ann.env && etcdctl put /app/ann 1'), /^OK$/m);

  await h1.run('systemctl stop quorate-portal');
  const status = await shell.run('quorate status');
  t.notRegex(status, /warning: certificates/);
  t.regex(status, /warning: the portal: it does not respond/);
}
