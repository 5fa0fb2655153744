// Units that are installed on this machine, where the verdict also depends on its programs, folders and addresses.

import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { execute } from '../../../support/programs.js';
import { main } from '../../../support/quorate.js';
import { judge, unavailable } from '../../../support/required-tools.js';
import { writeFiles } from './examine.js';

const asRoot = process.geteuid?.() === 0 ? judge('unshare', 'ip', 'getent') : unavailable('changing owners needs root');

interface Case {
  /** A shell command that is run in the member's folder. */
  readonly change?: string;
  readonly directive?: string;
  readonly address?: string;
}

interface Refusal {
  readonly code: string;
  readonly what: string;
  readonly next: string;
}

/** @returns a function that runs `doctor` on the unit, and lists the reasons why it does not start */
function install(t: ExecutionContext, given: Case): () => Promise<Refusal[]> {
  const { change = '', directive = '', address = '127.0.0.1' } = given;
  // Other users may be unable to enter TMPDIR.
  const cwd = mkdtempSync('/tmp/quorate-test-');
  t.teardown(() => rmSync(cwd, { recursive: true }));
  chmodSync(cwd, 0o755);
  const command = `@DIR@/etcd --data-dir=@DIR@/data --listen-peer-urls=http://${address}:2380`;
  writeFiles(cwd, {
    'units/a.service': `[Service]\nUser=nobody\n${directive}\nExecStart=${command}\n`,
    'data/member/snap/db': '',
    'data/member/wal/0.wal': '',
    etcd: '',
  });
  execFileSync('sh', ['-ec', `chmod 755 etcd; chown -R nobody data; chmod -R go= data; ${change}`], { cwd });
  const script = `ip link set lo up
    mkdir -p /etc/systemd/system
    mount --bind units /etc/systemd/system
    "$@" doctor --json /etc/systemd/system/a.service || true`;
  const args = ['--mount', '--net', 'sh', '-ec', script, 'sh', process.execPath, main];
  return async () => {
    const { stdout } = await execute('unshare', args, { cwd });
    const { found }: { found: Refusal[] } = JSON.parse(stdout);
    return found.filter(({ code }) => code.endsWith('-refused'));
  };
}

for (const [change, expected] of [
  ['chown -R root data/member; mkdir -m 700 data/lost+found', /^User=nobody can't write to \S+member$/],
  ['chown root data/member/*/*', /^User=nobody can't modify \S+db\nUser=nobody can't modify \S+wal$/],
  ['rm -r data', /^User=nobody can't create \S+data$/],
  ['chmod 550 etcd', /^User=nobody can't run \S+etcd$/],
] as const)
  asRoot.test(`doctor reports what the unit's user can't open, and its hints work: ${change}`, async (t) => {
    const check = install(t, { change });
    const refusals = await check();
    t.regex(refusals.map(({ what }) => what).join('\n'), expected);
    for (const { next } of refusals) execFileSync('sh', ['-c', next.replaceAll('sudo ', '')]);
    t.deepEqual(await check(), []);
  });

for (const [title, given, expected] of [
  ['a missing binary', { change: 'rm etcd' }, /etcd does not exist$/],
  ['a binary that root can not run', { change: 'chmod 644 etcd', directive: 'User=root' }, /is not executable$/],
  ['an address that the machine lacks', { address: '192.0.2.1' }, /is not an address of this machine$/],
  ['nothing that ExecStartPre= may add', { address: '192.0.2.1', directive: 'ExecStartPre=+/opt/prepare' }, /^$/],
] as const)
  asRoot.test(`doctor reports ${title}`, async (t) => {
    const refusals = await install(t, given)();
    t.regex(refusals.map(({ what }) => what).join('\n'), expected);
  });
