// Needs its own process: it has a top-level await.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { connectAllOrThrow } from '../../wizard/members/runtime/ssh/connect.ts';
import { withSshPool } from '../../wizard/members/runtime/ssh/ssh-pool.ts';
import type { WizardError } from '../../wizard/util/errors/errors.ts';
import { plannedCluster } from '../support/local-cluster.ts';
import { freePort } from '../support/ports.ts';
import { main } from '../support/quorate.ts';
import { answer, openPane, type Pane } from '../support/tmux.ts';
import { passphrase, startSshd, withSshd } from './sshd.ts';

function logIn(ssh: { config: string; key?: string }, ...destinations: readonly string[]): Promise<void> {
  const signal = AbortSignal.timeout(60_000);
  return withSshPool({ signal }, (pool) => {
    const hosts = destinations.map((host, at) => ({
      connection: pool.connectionTo({ cluster: { ssh } }, { name: `m${at + 1}`, host }, '/'),
    }));
    return connectAllOrThrow(hosts, signal);
  });
}

interface Failure {
  readonly user?: string;
  readonly config?: string;
  readonly key?: string;
  readonly says: RegExp;
  readonly hint: RegExp;
}

const wrongKeys = [1, 2, 3].map((number) => `IdentityFile FOLDER/other${number}`).join('\n');

const failures: Readonly<Record<string, Failure>> = {
  'a closed port': { config: `Port ${await freePort()}`, says: /Connection refused/, hint: /host is up/ },
  'an unknown host key': {
    config: 'UserKnownHostsFile FOLDER/none',
    says: /is unknown: Host key verif/,
    hint: /accept/,
  },
  'a wrong user name': { user: 'bob', says: /bob@127\.0\.0\.1: Permission denied \(publickey\)/, hint: /user name/ },
  'a quiet ssh': { user: 'bob', config: 'LogLevel QUIET', says: /Permission denied/, hint: /user name/ },
  'a banner': { user: 'guest', says: /help desk\.\n.*Permission denied/, hint: /user name/ },
  'too many keys': { config: wrongKeys, says: /Too many authentication failures/, hint: /IdentitiesOnly/ },
  'a key that others can read': { config: 'IdentityFile FOLDER/exposed', says: /exposed' are too open/, hint: /chmod/ },
  'a missing key': { config: 'IdentityFile FOLDER/other1', key: '/no/key', says: /\/no\/key not access/, hint: /path/ },
  'a passphrase without a terminal': { config: 'IdentityFile FOLDER/encrypted', says: /denied/, hint: /ssh-add/ },
  'a server that wants a password': { user: 'password', says: /denied \(password\)/, hint: /ssh-copy-id/ },
  'a cloud image that names another user': { user: 'cloud', says: /Use the account ubuntu/, hint: /has a shell/ },
  'an account without a shell': { user: 'service', says: /account is currently not available/, hint: /has a shell/ },
  'an account for SFTP': { user: 'files', says: /sftp connections only/, hint: /has a shell/ },
  'a forced command that succeeds': { user: 'silent', says: /commands are not run$/, hint: /has a shell/ },
  'an expired password': { user: 'expired', says: /password has expired/, hint: /change the password/ },
  'no common cipher': { config: 'Ciphers aes256-ctr', says: /Their offer: aes128-ctr/, hint: /algorithms/ },
  'a typo in the configuration': { config: 'Usr bob', says: /line 1: Bad configuration option: usr/, hint: /fix that/ },
  'a refusing jump host': {
    config: 'Host db\nProxyJump bob@jump',
    says: /jump host for.*bob@\S+ Permission denied/s,
    hint: /user name/,
  },
  'a jump host without forwarding': { config: 'Host db\nProxyJump gate@jump', says: /prohibited/, hint: /Forwarding/ },
};

for (const [title, { user = 'root', config = '', key, says, hint }] of Object.entries(failures))
  withSshd.serial(`a failed login shows its reason: ${title}`, async (t) => {
    const ssh = { config: (await startSshd(t)).configure(config), ...(key && { key }) };
    const error = await t.throwsAsync<WizardError>(logIn(ssh, `${user}@db`), { message: says });
    t.regex(error.hint ?? '', hint);
  });

withSshd.test('the command for a changed host key works for an alias with a user and a port', async (t) => {
  const sshd = await startSshd(t);
  const config = sshd.configure('UserKnownHostsFile FOLDER/outdated');
  const { hint = '' } = await t.throwsAsync<WizardError>(logIn({ config }, 'root@db'), {
    message: /changed to SHA256:/,
  });
  execFileSync('sh', ['-c', /ssh-keygen [^;]* -f [^;]*/.exec(hint)?.[0] ?? 'false'], { stdio: 'ignore' });
  t.is(readFileSync(sshd.at('outdated'), 'utf8'), '');
});

withSshd.test('several hosts get one hint for each cause', async (t) => {
  const config = (await startSshd(t)).configure('');
  const { hint = '' } = await t.throwsAsync<WizardError>(logIn({ config }, 'bob@a', 'bob@b', 'expired@c', 'root@d'));
  t.regex(hint, /^check the user name .*bob@a\n.*change the password$/);
});

/** Runs `deploy` at a terminal. The three logins succeed, but the account runs no commands, so nothing is installed. */
async function deployAtTerminal(t: ExecutionContext, lines = ''): Promise<Pane> {
  const config = (await startSshd(t)).configure(`IdentityFile FOLDER/encrypted\n${lines}`);
  const cluster = await plannedCluster(t);
  const members = [1, 2, 3].map((number) => ({
    name: `m${number}`,
    host: `192.0.2.${number}`,
    ssh: `silent@db${number}`,
  }));
  cluster.writePlan(() =>
    JSON.stringify({ version: 1, cluster: { name: 'demo', run: 'systemd', ssh: { config } }, members }),
  );
  t.is((await cluster.run(['apply'])).code, 0);
  const deploy = [process.execPath, main, 'deploy', '--dir', cluster.dir].map(quoteShell).join(' ');
  return openPane(t, `trap : INT; ${deploy}; stty -a`);
}

async function reply(pane: Pane, prompt: RegExp, text: string): Promise<void> {
  await pane.shows(prompt);
  answer(pane, text);
}

withSshd.test('a passphrase is asked once for three hosts, and again after a typo', async (t) => {
  const pane = await deployAtTerminal(t);
  await reply(pane, /Enter passphrase/, 'open says me');
  await reply(pane, /Enter passphrase.*Enter passphrase/s, passphrase);
  const screen = await pane.shows(/ended with/);
  t.is(screen.match(/the login succeeds/g)?.length, 3, screen);
  t.notRegex(screen, /open s/);
});

withSshd.test('a jump host adds no prompts, also if the user takes longer than a connection may', async (t) => {
  const pane = await deployAtTerminal(t, 'UserKnownHostsFile FOLDER/new\nHost db*\nProxyJump silent@jump');
  await pane.shows(/continue connecting/);
  await delay(11_000);
  answer(pane, 'yes');
  await reply(pane, /Enter passphrase/, passphrase);
  const screen = await pane.shows(/ended with/);
  t.is(screen.match(/the login succeeds/g)?.length, 3, screen);
});

withSshd.test('Ctrl-C at the passphrase ends the command, and the terminal echoes again', async (t) => {
  const pane = await deployAtTerminal(t);
  await pane.shows(/Enter passphrase/);
  pane.press('C-c');
  t.regex(await pane.shows(/ended with/), /\secho\s/);
});
