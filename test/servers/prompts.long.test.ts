import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { quoteShell } from '#templates';
import { main } from '../support/quorate.ts';
import { answer, openPane } from '../support/tmux.ts';
import { bootInstalledServers } from './installed.ts';
import { adminIn } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { clientOf, folderWithPlan } from './site.ts';

/** Several frames of the spinner. */
const redrawMs = 400;

onServers.test("ssh's questions stay on the screen, also those for a jump host", async (t) => {
  const booted = await bootServers(t, 1);
  const { dir, runOk } = await adminIn(t, booted);
  const key = join(booted.sshConfig, '../key');
  copyFileSync(key, `${key}-encrypted`);
  execFileSync('ssh-keygen', ['-q', '-p', '-N', 'open sesame', '-f', `${key}-encrypted`]);
  writeFileSync(
    join(dir, 'ssh_config'),
    `UserKnownHostsFile ${dir}/known_hosts
User root
Host jump
  HostName h1
  IdentityFile ${key}
Host 10.78.0.11
  ProxyJump jump
  IdentityFile ${key}-encrypted
`,
  );
  writeFileSync(
    join(dir, 'quorate.yaml'),
    'version: 1\ncluster: { name: demo, run: systemd, ssh: { config: ssh_config } }\nmembers: [{ name: m1, host: 10.78.0.11 }]\n',
  );
  await runOk('apply');
  const command = booted.admin('env', '-u', 'NO_COLOR', process.execPath, main, 'deploy', '--dir', dir);
  const pane = openPane(t, command.flat().map(quoteShell).join(' '));
  for (const [question, reply] of [
    [/host 'h1 .*continue connecting \S+\?\s*$/s, 'yes'],
    [/host '10\.78\.0\.11 .*continue connecting \S+\?\s*$/s, 'yes'],
    [/Enter passphrase for key \S+\s*$/, 'open sesame'],
    [/Run these steps over SSH, as root\? \S+\s*$/, 'n'],
  ] as const) {
    const screen = await pane.shows(question);
    await delay(redrawMs);
    t.is(await pane.shows(/^/), screen);
    pane.type(reply);
    pane.press('Enter');
  }
  t.regex(await pane.shows(/ended with/), /no host was changed/);
});

onServers.test('declining a question of deploy revokes nobody, and agreeing is not followed by another', async (t) => {
  const booted = await bootInstalledServers(t, 1);
  const admin = await folderWithPlan(t, booted, { engine: 'included' });
  await admin.runOk('deploy', '--yes');
  const eve = await clientOf(t, booted, admin, 'eve');
  const plan = join(admin.dir, 'quorate.yaml');
  writeFileSync(plan, readFileSync(plan, 'utf8').replace(/.*name: eve.*\n/, ''));
  const files = () => ['pki/ca.crl.der', 'applied.yaml'].map((name) => readFileSync(join(admin.dir, name), 'base64'));
  const before = files();
  const command = booted.admin(process.execPath, main, 'deploy', '--dir', admin.dir).flat().map(quoteShell).join(' ');
  const deploy = async (reply: string): Promise<string> => {
    const pane = openPane(t, command);
    await pane.shows(/Remove them, and revoke their certificates\?/);
    answer(pane, 'y');
    await pane.shows(/Run these steps over SSH, as root\?/);
    answer(pane, reply);
    return pane.shows(/ended with/);
  };
  t.regex(await deploy('n'), /ended with 130/);
  t.deepEqual(files(), before);
  t.is(await eve('put', '/app/a', '1'), 'OK');
  t.regex(await deploy('y'), /ended with 0/);
  t.is(await eve('put', '/app/a', '2'), 'refused');
});
