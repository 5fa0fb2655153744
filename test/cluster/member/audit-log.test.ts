import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import type { AuditRecord } from '../../../cluster/api/audit.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { type LogFields, silentLogger } from '../../../cluster/logger.ts';
import { AuditLog } from '../../../cluster/member/logs/audit-log.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { onLinux } from '../../support/required-tools.ts';
import { until } from '../../support/wait.ts';

const rotation = { maxBytes: 0, maxFiles: 0, maxDays: 0, localTime: false, compress: false };
const record: AuditRecord = {
  time: '2026-11-26T07:00:00.000Z',
  user: 'ada',
  authentication: 'token',
  remote: '127.0.0.1:5',
  method: '/etcdserverpb.KV/Put',
  outcome: 'allowed',
  authRevision: 1,
  revision: 2,
};

test('records are JSON lines in order, in a file that only the owner can read', async (t) => {
  const path = join(temporaryFolder(t), 'audit.log');
  const log = new AuditLog({ path, level: 'changes', rotation, logger: silentLogger });
  for (let n = 0; n < 100; n++) log.write({ ...record, revision: n });
  await log.close();
  const lines = (await readFile(path, 'utf8')).trimEnd().split('\n');
  t.deepEqual(
    lines.map((line) => (JSON.parse(line) as AuditRecord).revision),
    Array.from({ length: 100 }, (_, n) => n),
  );
  t.is(log.written, 100);
  t.is((await stat(path)).mode & 0o777, 0o600);
});

test('no record is dropped while the disk works, however many arrive in a turn', async (t) => {
  const path = join(temporaryFolder(t), 'audit.log');
  const log = new AuditLog({ path, level: 'changes', rotation, logger: silentLogger });
  for (let n = 0; n < 25_000; n++) log.write(record);
  await log.close();
  t.like(log, { written: 25_000, dropped: 0 });
});

onLinux.test('the limit applies while a write hangs, and no longer after it', async (t) => {
  const path = join(temporaryFolder(t), 'audit.log');
  execFileSync('mkfifo', [path]);
  const log = new AuditLog({ path, level: 'changes', rotation, logger: silentLogger, maxWaiting: 10 });
  let count = 0;
  const write = (records: number): void => {
    for (let n = 0; n < records; n++) log.write(record);
    count += records;
  };
  // More than the pipe holds.
  await until('records are dropped', () => {
    write(1000);
    return log.dropped > 0;
  });
  const { dropped } = log;
  createReadStream(path).resume();
  await until('the others are written', () => log.written === count - dropped);
  write(1000);
  await log.close();
  t.like(log, { written: count - dropped, dropped });
});

onLinux.test('records wait if they cannot be written, and above a limit are dropped, counted and logged', async (t) => {
  const said: [string, LogFields | undefined][] = [];
  const logger = { ...silentLogger, error: (message: string, fields?: LogFields) => said.push([message, fields]) };
  // Takes nothing, as a disk that is full.
  const log = new AuditLog({ path: '/dev/full', level: 'changes', rotation, logger, maxWaiting: 10 });
  for (let n = 0; n < 25; n++) log.write(record);
  await until('the write has failed', () => log.dropped > 0);
  t.is(log.dropped, 15);
  log.write(record);
  t.is(log.dropped, 16);
  await log.close();
  t.is(log.dropped, 26);
  t.is(log.written, 0);
  t.deepEqual([...new Set(said.map(([message]) => message.split(':')[0]))].sort(), [
    'AUDIT RECORDS ARE BEING LOST',
    'CANNOT WRITE THE AUDIT LOG',
  ]);
  t.regex(JSON.stringify(said), /ENOSPC/);
});

test('a file that cannot be opened is refused', async (t) => {
  const path = join(temporaryFolder(t), 'no', 'such', 'folder');
  const error = t.throws(() => new AuditLog({ path, level: 'all', rotation, logger: silentLogger }));
  t.true(error instanceof ClusterError && error.code === 'flag-refused' && error.message.startsWith('--audit-log: '));
});

const writer = `
  const { AuditLog } = await import(process.argv[1]);
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const log = new AuditLog({ path: process.argv[2], level: 'all', rotation: ${JSON.stringify(rotation)}, logger });
  const record = { ...${JSON.stringify(record)}, what: { key: 'k'.repeat(3000) } };
  setInterval(() => { for (let n = 0; n < 500; n++) log.write(record); }, 5);
`;

test('a killed member leaves complete lines', async (t) => {
  const path = join(temporaryFolder(t), 'audit.log');
  const module = new URL('../../../cluster/member/logs/audit-log.ts', import.meta.url).href;
  for (const _ of [1, 2]) {
    const child = spawn(process.execPath, ['--input-type=module', '-e', writer, module, path], { stdio: 'inherit' });
    const before = existsSync(path) ? (await stat(path)).size : 0;
    await until('the log has grown', async () => {
      if (child.exitCode !== null) throw new Error('the writer ended by itself');
      return existsSync(path) && (await stat(path)).size >= before + 500_000;
    });
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  const log = new AuditLog({ path, level: 'all', rotation, logger: silentLogger });
  log.write(record);
  await log.close();
  const text = await readFile(path, 'utf8');
  t.true(text.endsWith('\n'));
  for (const line of text.trimEnd().split('\n')) JSON.parse(line);
});
