// A real sshd on loopback. It has its own user accounts, in a private mount namespace.

import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { freePort } from '../support/ports.ts';
import { asRoot } from '../support/required-tools.ts';

export const withSshd = asRoot('sshd', 'ssh', 'unshare', 'tmux');
export const passphrase = 'open sesame';

export interface Sshd {
  readonly port: number;
  /** A file in its folder. The keys `key` and `encrypted` are authorized, and `other1` to `other3` are not. */
  at(name: string): string;
  /**
   * Writes a client configuration in which every name leads to this server.
   * @returns its path
   */
  configure(lines: string): string;
}

const users = ['root', 'sshd', 'cloud', 'service', 'expired', 'files', 'password', 'gate', 'silent'];

const passwdLine = (name: string, id: number): string =>
  `${name}:x:${id}:${id}::/:${name === 'service' ? '/usr/sbin/nologin' : '/bin/sh'}\n`;
const shadowLine = (name: string): string => `${name}:*:${name === 'expired' ? 0 : 19000}::::::\n`;

const serverConfig = (folder: string, port: number): string => `
ListenAddress 127.0.0.1:${port}
HostKey ${folder}/host
AuthorizedKeysFile ${folder}/authorized
StrictModes no
UsePAM yes
PasswordAuthentication no
KbdInteractiveAuthentication no
MaxAuthTries 3
Ciphers aes128-ctr
Match User cloud
  ForceCommand echo Use the account ubuntu instead.; exit 142
Match User silent
  ForceCommand true
Match User files
  ForceCommand internal-sftp
Match User password
  PubkeyAuthentication no
  PasswordAuthentication yes
Match User gate
  AllowTcpForwarding no
Match User guest
  Banner ${folder}/banner
`;

const startScript = `
mount --bind passwd /etc/passwd
mount --bind shadow /etc/shadow
mount --bind pam /etc/pam.d/sshd
mount -t tmpfs tmpfs /run
mkdir -m 755 /run/sshd
exec "$(command -v sshd)" -D -e -f "$PWD/sshd_config"`;

export async function startSshd(t: ExecutionContext): Promise<Sshd> {
  const folder = temporaryFolder(t);
  chmodSync(folder, 0o755);
  const port = await freePort();
  const at = (name: string): string => join(folder, name);
  const publicKey = (name: string): string => readFileSync(at(`${name}.pub`), 'utf8');
  for (const name of ['host', 'key', 'encrypted', 'other1', 'other2', 'other3']) {
    const secret = name === 'encrypted' ? passphrase : '';
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-a', '1', '-N', secret, '-f', at(name)]);
  }
  const files = {
    authorized: publicKey('key') + publicKey('encrypted'),
    known: `[127.0.0.1]:${port} ${publicKey('host')}`,
    outdated: `[127.0.0.1]:${port} ${publicKey('other1')}`,
    exposed: readFileSync(at('key')),
    banner: 'Request access from the help desk.\n',
    pam: ['auth', 'account', 'session'].map((step) => `${step} required pam_unix.so\n`).join(''),
    passwd: users.map(passwdLine).join(''),
    shadow: users.map(shadowLine).join(''),
    sshd_config: serverConfig(folder, port),
  };
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(at(name), content);
    chmodSync(at(name), 0o644);
  }
  const server = spawn('unshare', ['--mount', 'sh', '-ec', startScript], { cwd: folder });
  t.teardown(() => server.kill());
  await new Promise<void>((resolve, reject) => {
    let log = '';
    server.stderr.on('data', (chunk) => {
      log += chunk;
      if (log.includes('Server listening')) resolve();
    });
    server.on('close', () => reject(new Error(log)));
  });

  function configure(lines: string): string {
    const defaults = [
      'Host *',
      'HostName 127.0.0.1',
      `Port ${port}`,
      'IdentityAgent none',
      'KexAlgorithms curve25519-sha256',
      'UserKnownHostsFile FOLDER/known',
      ...(lines.includes('IdentityFile') ? [] : ['IdentityFile FOLDER/key']),
    ];
    writeFileSync(at('config'), [lines, ...defaults, ''].join('\n').replaceAll('FOLDER', folder));
    return at('config');
  }
  return { port, at, configure };
}
