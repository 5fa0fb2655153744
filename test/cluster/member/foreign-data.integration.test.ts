import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { execute } from '../../support/programs.ts';
import { main, quorate } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { until } from '../../support/wait.ts';

interface Place {
  /** What both programs are started with. */
  readonly flags: readonly string[];
  etcdctl(...args: string[]): Promise<string>;
}

async function place(t: ExecutionContext): Promise<Place> {
  const dataDir = join(temporaryFolder(t), 'the data');
  const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const flags = [
    '--name',
    'm',
    '--data-dir',
    dataDir,
    '--initial-cluster',
    `m=${peer}`,
    '--listen-client-urls',
    client,
    '--advertise-client-urls',
    client,
    '--listen-peer-urls',
    peer,
    '--initial-advertise-peer-urls',
    peer,
  ];
  return { flags, etcdctl: etcdctlFor({ endpoints: [client], timeoutSeconds: 1 }) };
}

async function whileRunning(t: ExecutionContext, member: ChildProcess, work: () => Promise<void>): Promise<void> {
  const ended = once(member, 'exit');
  t.teardown(() => member.kill('SIGKILL'));
  await work();
  member.kill('SIGTERM');
  await ended;
}

requires('etcd', 'etcdctl').test(
  '`serve` refuses the data folder of an etcd, and its hint has a command that imports the data',
  async (t) => {
    const { flags, etcdctl } = await place(t);
    const succeeds = (...args: string[]) => etcdctl(...args).then(Boolean, () => false);
    await whileRunning(t, spawn('etcd', flags, { stdio: 'ignore' }), async () => {
      await until('etcd takes a key', () => succeeds('put', 'balance', '1000'));
    });
    const refused = await quorate(['serve', ...flags]);
    t.is(refused.code, 1);
    t.regex(
      refused.stderr,
      /^error: .*the data contains data of etcd\nhint: import it: mv .* && quorate snapshot restore .*\/member\/snap\/db' --skip-hash-check /m,
    );

    const command = /import it: (.*)/.exec(refused.stderr)?.[1] ?? '';
    await execute('sh', ['-c', `quorate() { "$0" '${main}' "$@"; }; ${command}`, process.execPath]);
    await whileRunning(t, spawn(process.execPath, [main, 'serve', ...flags], { stdio: 'ignore' }), async () => {
      await until('the included store serves', () => succeeds('get', 'balance'));
      t.is(await etcdctl('get', 'balance', '--print-value-only'), '1000\n');
    });
  },
);
