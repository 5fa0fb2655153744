// Units that are installed on this machine, where the verdict also depends on its programs, folders and addresses.

import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { startEtcd } from '../../../support/etcd.ts';
import { etcdctlFor, etcdutl } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { main } from '../../../support/quorate.ts';
import { requires, unavailable } from '../../../support/required-tools.ts';
import { writeFiles } from './examine.ts';

const asRoot =
  process.geteuid?.() === 0 ? requires('unshare', 'ip', 'getent') : unavailable('changing owners needs root');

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
  ['a missing working directory', { directive: 'WorkingDirectory=@DIR@/a' }, /^WorkingDirectory=\S+ does not exist$/],
  ['no optional working directory', { directive: 'WorkingDirectory=-@DIR@/a' }, /^$/],
  ['no working directory that systemd creates', { directive: 'WorkingDirectory=/run/a\nRuntimeDirectory=a' }, /^$/],
  ['nothing that ExecStartPre= may add', { address: '192.0.2.1', directive: 'ExecStartPre=+/opt/prepare' }, /^$/],
] as const)
  asRoot.test(`doctor reports ${title}`, async (t) => {
    const refusals = await install(t, given)();
    t.regex(refusals.map(({ what }) => what).join('\n'), expected);
  });

const withEtcd =
  process.geteuid?.() === 0 ? requires('unshare', 'ip', 'etcd', 'etcdctl') : unavailable('mounts need root');

withEtcd.test("doctor compares a unit with the member's data", async (t) => {
  const cwd = temporaryFolder(t);
  const etcd = await startEtcd(t);
  const etcdctl = etcdctlFor({ endpoints: [etcd.endpoint] });
  await etcdctl('snapshot', 'save', join(cwd, 'a.db'));
  await etcdutl('snapshot', 'restore', join(cwd, 'a.db'), '--data-dir', join(cwd, 'default.etcd'));
  const [, peer = ''] = /judge, (\S+),/.exec(await etcdctl('member', 'list')) ?? [];
  await etcdctl('member', 'add', 'other', '--learner', '--peer-urls', 'http://127.0.0.1:9');
  // A snapshot commits what the member has buffered.
  await etcdctl('snapshot', 'save', join(cwd, 'b.db'));
  const [, id = ''] = /^(\w+), started/m.exec(await etcdctl('member', 'list')) ?? [];
  await etcdctl('member', 'update', id, '--peer-urls', 'http://127.0.0.1:7');
  await etcd.stop();
  // As etcd 3.5.16 leaves it: without the update.
  copyFileSync(join(cwd, 'b.db'), join(etcd.dataFolder, 'member/snap/db'));
  const urls = (url: string): string => `--listen-peer-urls ${url} --initial-advertise-peer-urls ${url}`;
  const unit = (flags: string): string => `[Service]\nExecStart=etcd --name judge ${flags}\n`;
  const cluster = `--initial-cluster judge=${peer},other=http://127.0.0.1:9`;
  writeFiles(cwd, {
    'units/same.service': unit(`--data-dir ${etcd.dataFolder} ${urls(peer)}`),
    'units/tls.service': unit(`--data-dir ${etcd.dataFolder} ${urls(peer.replace('http', 'https'))} --peer-auto-tls`),
    'units/port.service': unit(`--data-dir ${etcd.dataFolder} ${urls('http://127.0.0.1:8')}`),
    'units/updated.service': unit(`--data-dir ${etcd.dataFolder} ${urls('http://127.0.0.1:7')}`),
    'units/empty.service': unit(`--data-dir @DIR@/memory/data ${urls(peer)} ${cluster}`),
    'units/wal.service': unit('--data-dir @DIR@/default.etcd --wal-dir @DIR@/wal'),
    'wal/0.wal': '',
  });
  utimesSync(join(cwd, 'wal/0.wal'), 0, 0);
  const script = `ip link set lo up
    mkdir -p /etc/systemd/system memory
    mount --bind units /etc/systemd/system
    mount -t tmpfs none memory
    mkdir -p memory/data/member/snap
    touch memory/data/member/snap/db
    "$@" doctor --json /etc/systemd/system/*.service || true`;
  const args = ['--mount', '--net', 'sh', '-ec', script, 'sh', process.execPath, main];
  const { found }: { found: (Refusal & { where: string })[] } = JSON.parse(
    (await execute('unshare', args, { cwd })).stdout,
  );
  const unitsWith = (wanted: string): string[] =>
    found.filter(({ code }) => code === wanted).map(({ where }) => basename(where, '.service'));
  t.deepEqual(unitsWith('peer-url-differs'), ['port', 'tls']);
  t.deepEqual(unitsWith('no-data'), ['empty']);
  t.true(unitsWith('data-in-memory').includes('empty'));
  t.deepEqual(unitsWith('restore-unused'), ['empty', 'port', 'same', 'tls', 'updated']);
  t.deepEqual(unitsWith('wal-ignored'), ['wal']);
  const [, line = 'false'] = /its user: (.*)/.exec(found.find(({ code }) => code === 'wal-ignored')?.next ?? '') ?? [];
  execFileSync('sh', ['-c', line]);
  t.deepEqual(readdirSync(join(cwd, 'wal')), ['0000000000000000-0000000000000000.wal']);
});
