import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { LoadResult } from '../support/retrying-client.ts';
import type { Servers } from './servers.ts';

const loadProgram = fileURLToPath(new URL('load.ts', import.meta.url));

const logCommand = (since: number): string =>
  `journalctl --since=@${Math.floor(since / 1000)} --no-pager -q -o short-precise -u 'quorate*' -u 'etcd*'`;

/**
 * Does this while a retrying client writes and reads. No request may fail, and systemd may not have to restart a
 * member.
 * @param dir - the cluster's
 * @param since - the time from which restarts count; by default, all do
 */
export async function underLoad(
  t: ExecutionContext,
  { servers, admin }: Servers<3>,
  dir: string,
  work: () => Promise<void>,
  since = 0,
): Promise<void> {
  const endpoints = servers.map(({ address }) => `https://${address}:2379`);
  const loading = spawn(...admin(process.execPath, loadProgram, join(dir, 'users/app'), 'app', ...endpoints), {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const printed = text(loading.stdout);
  try {
    await work();
  } finally {
    loading.stdin.end();
  }
  const { requests, retried, failures }: LoadResult = JSON.parse(await printed);
  t.log(`${requests} requests, ${retried} of them sent again`);
  t.deepEqual(failures, []);
  t.true(requests > 100);
  for (const server of servers) {
    t.regex(await server.run(`${logCommand(since)} | grep -F 'systemd[1]'`), /Start/, 'the journal is readable');
    t.is(await server.run(`${logCommand(since)} | grep -B 40 'Scheduled restart' || true`), '', server.address);
  }
}
