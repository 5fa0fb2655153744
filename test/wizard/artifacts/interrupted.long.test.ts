import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { computePendingSteps } from '../../../wizard/artifacts/apply.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { filesBelow, keysBelow, serialsIn, temporaryFolder } from '../../support/folders.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { samplePlan } from '../../support/plans.ts';
import { requires } from '../../support/required-tools.ts';

const script = fileURLToPath(new URL('apply-once.ts', import.meta.url));

interface Run {
  /** null: killed. */
  readonly code: number | null;
  readonly said: string;
}

/** Runs apply, which kills itself with SIGKILL at the given step. */
async function runUntil(dir: string, step = 0): Promise<Run> {
  const child = spawn(process.execPath, [script, dir, String(step)], { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(child, 'close');
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said += text;
  });
  const [code] = await closed;
  return { code, said };
}

requires('openssl').test('apply resumes after each of many kills, completes DIR, and replaces no key', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  let keys = new Map<string, string>();
  let run: Run = { code: null, said: '' };
  let kills = 0;
  let said = '';
  while (run.code === null && kills < 100) {
    // Another number of steps each time: kills fall beside steps of every kind.
    run = await runUntil(dir, 2 + ((kills * 5) % 23));
    const now = keysBelow(dir);
    for (const [path, key] of keys) t.is(now.get(path), key, path);
    keys = now;
    if (run.code === null) kills += 1;
    said += run.said;
  }
  t.is(run.code, 0, run.said);
  t.true(kills >= 5, `${kills} kills`);
  t.regex(said, /an earlier run \(process \d+\) was interrupted; continuing with \d+ changes?/);
  t.deepEqual(await computePendingSteps(samplePlan('included', 'local', 3), onDisk(dir), new Date()), []);
  const files = filesBelow(dir);
  t.deepEqual(
    files.filter((path) => /\.tmp$|\.lock/.test(path)),
    [],
  );

  const serials = new Set(await serialsIn(dir));
  for (const path of files.filter((file) => file.endsWith('.crt') && !file.endsWith('ca.crt'))) {
    const certificate = join(dir, path);
    t.regex(
      execFileSync('openssl', ['verify', '-CAfile', join(dir, 'pki/ca.crt'), certificate], { encoding: 'utf8' }),
      /: OK/,
    );
    const serial = execFileSync('openssl', ['x509', '-noout', '-serial', '-in', certificate], { encoding: 'utf8' });
    t.true(serials.has(serial.trim().slice('serial='.length).toLowerCase()), path);
    const publicKeys = [
      execFileSync('openssl', ['x509', '-noout', '-pubkey', '-in', certificate], { encoding: 'utf8' }),
      execFileSync('openssl', ['pkey', '-pubout', '-in', certificate.replace(/crt$/, 'key')], { encoding: 'utf8' }),
    ];
    t.is(publicKeys[0], publicKeys[1], path);
  }
});

test('a lock held by a running process blocks other commands, which name the process', async (t) => {
  const dir = temporaryFolder(t);
  const first = spawn(process.execPath, [script, dir], { stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(first, 'close');
  await once(first.stdout, 'data');
  // It would be done before the second one begins.
  first.kill('SIGSTOP');
  const second = await runUntil(dir);
  first.kill('SIGKILL');
  await closed;
  t.not(second.code, 0);
  t.regex(second.said, new RegExp(`is in use by process ${first.pid} on `));
});

for (const [title, content] of [
  ['another host', { pid: 1, host: 'elsewhere.example', started: '' }],
  ['an unknown kind', 'not JSON'],
] as const) {
  test(`a lock of ${title} is left alone`, async (t) => {
    const dir = temporaryFolder(t);
    execFileSync('mkdir', [join(dir, 'run')]);
    writeFileSync(join(dir, 'run/apply.lock'), JSON.stringify(content));
    const { code, said } = await runUntil(dir);
    t.is(code, 1);
    t.regex(said, /is in use by/);
    t.deepEqual(filesBelow(dir), ['run/apply.lock']);
  });
}

/** The lock that a killed process leaves. */
function leaveLock(dir: string): void {
  const host = execFileSync('hostname', { encoding: 'utf8' }).trim();
  writeFileSync(join(dir, 'run/apply.lock'), JSON.stringify({ pid: process.pid, host, started: 'another boot:1' }));
}

test('an interrupted command for one user is completed by repeating it, not by a command for another', async (t) => {
  const cluster = await appliedCluster(t);
  t.is((await cluster.run(['user', 'add', 'ann', '--role', 'writer'])).code, 0);
  rmSync(cluster.at('users/ann/ann.crt'));
  leaveLock(cluster.dir);
  const { code, stderr } = await cluster.run(['user', 'add', 'bob', '--role', 'writer']);
  t.is(code, 0, stderr);
  t.regex(stderr, /was interrupted; if that was another command, run it again/);
  t.false(existsSync(cluster.at('users/ann/ann.crt')));
  t.is((await cluster.run(['user', 'add', 'ann', '--role', 'writer'])).code, 0);
  t.true(existsSync(cluster.at('users/ann/ann.crt')));
});

test('a stale lock is taken over although its pid was reused', async (t) => {
  const dir = temporaryFolder(t);
  execFileSync('mkdir', [join(dir, 'run')]);
  leaveLock(dir);
  const { code, said } = await runUntil(dir);
  t.is(code, 0);
  t.regex(said, new RegExp(`process ${process.pid}. was interrupted`));
});
