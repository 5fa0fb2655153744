import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Requirement, requires, unavailable } from '../support/required-tools.ts';
import { bootTimeoutMs, script } from './boot.ts';

// Servers for tests: containers on this machine that boot systemd and sshd in about two seconds, each with an address
// of its own.
//
//   onServers.test('a member starts', async (t) => {
//     const { servers: [h1], sshConfig, admin } = await bootServers(t, 1);
//     await h1.run('systemctl is-system-running');                 // as root, over ssh; rejects with stderr if it fails
//     await execute(...admin('ssh', '-F', sshConfig, 'h1', 'id'));     // programs that are to reach servers run on the admin's machine
//     await copyFile(process.execPath, `${h1.disk}/opt/node`);         // its files, quicker than over ssh
//     await h1.stop();                                                 // like a power cut; h1.boot() starts it again with the same disk
//   });
//
// A server is a Debian like this machine, with its /usr and /etc, but without Node.js, etcd, and what is in /usr/local,
// /opt, /home and /var. It reaches the other servers and the admin's machine (10.78.0.1), and nothing else. All of them
// know the names h1, h2, … and, for IPv6 only, h1-ipv6, … `ssh admin@h1` signs in a user who may use sudo. Disks are in
// memory. Everything is gone after the test, also when its process was killed.
//
// A journey that deploys over SSH, and is not about installing, upgrading or uninstalling, uses `bootInstalledServers`.

export { bootServers, type Server, type Servers } from './boot.ts';

/** What tests with servers need. `.ci/run` installs it. */
const programs = requires('systemd-nspawn', 'sshd', 'sudo', 'ip', 'unshare', 'etcd');

/**
 * Containers need root, and more than many a container gives to root. Runs one that does nothing.
 * @returns why that failed
 */
function obstacle(): string | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  try {
    const namespaces = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc', '--propagation=private'];
    const { status, stderr } = spawnSync('unshare', [...namespaces, 'sh', script, 'probe', folder], {
      encoding: 'utf8',
      timeout: bootTimeoutMs,
    });
    return status === 0 ? undefined : stderr.trim().split('\n')[0] || 'no answer';
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function bootable(): Requirement {
  const why = programs.present ? obstacle() : undefined;
  return why === undefined ? programs : unavailable(`servers can't be booted here: ${why}`);
}

/** Tests that boot servers. `npm run test:integration` has the short ones; `npm run test:long` the others. */
export const onServers: Requirement = bootable();

/** Like `onServers`, for tests that need more programs. */
export function onServersWith(...names: readonly string[]): Requirement {
  const more = requires(...names);
  return more.present ? onServers : more;
}

/** The command that `.ci/install --long` creates for `newerSystem`. Tests that use that system require it. */
export const newerSystemCommand = 'newer-system-root';

/**
 * The root folder of a second operating system for `bootServers`: Debian testing with uutils, sudo-rs and umask 077.
 * Ubuntu 26.04 has the same tools.
 */
export const newerSystem = (): string => execFileSync(newerSystemCommand, { encoding: 'utf8' }).trim();
