import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { LoadResult } from '../support/retrying-client.ts';
import type { Server, Servers } from './servers.ts';

const loadProgram = fileURLToPath(new URL('load.ts', import.meta.url));

const logCommand = "journalctl --no-pager -q -o short-precise -u 'quorate*' -u 'etcd*'";

interface LoadOptions {
  /** Between the writes of each of four writers. */
  readonly pauseMs?: number;
  /** The servers that `work` switches off. */
  readonly lost?: readonly Server[];
}

/**
 * Does this while a retrying client writes and reads. No request may fail, and systemd may not have to restart a
 * member.
 * @param dir - the cluster's
 */
export async function underLoad(
  t: ExecutionContext,
  { servers, admin }: Pick<Servers<0>, 'admin'> & { readonly servers: readonly Server[] },
  dir: string,
  work: () => Promise<void>,
  { pauseMs = 0, lost = [] }: LoadOptions = {},
): Promise<void> {
  const endpoints = servers.map(({ address }) => `https://${address}:2379`);
  const loading = spawn(
    ...admin(process.execPath, loadProgram, join(dir, 'users/app'), 'app', String(pauseMs), ...endpoints),
    {
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  );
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
  for (const server of servers.filter((each) => !lost.includes(each))) {
    t.regex(await server.run(`${logCommand} | grep -F 'systemd[1]'`), /Start/, 'the journal is readable');
    t.is(await server.run(`${logCommand} | grep -B 40 'Scheduled restart' || true`), '', server.address);
  }
}
