// A restore while clients whose access has ended keep trying, for members on this machine or on hosts.

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { connectionFlags, type EtcdctlOptions, etcdctlFor, isAllowed, kitIn } from '../../../support/etcdctl.ts';
import { startStoppable } from '../../../support/programs.ts';
import { until } from '../../../support/wait.ts';

/** A running cluster, whose user app has the role writer for /app/. */
export interface RestoreScene {
  readonly dir: string;
  readonly endpoints: readonly string[];
  /** Wraps the command line of a client. */
  readonly on: NonNullable<EtcdctlOptions['on']>;
  /** Runs a command that has to succeed, and returns its stdout, perhaps with more. */
  runOk(...args: readonly string[]): Promise<string>;
  /** Stops all members, and deletes their data. */
  loseData(): Promise<unknown>;
}

const endedClients = fileURLToPath(new URL('../../../support/ended-clients.ts', import.meta.url));

/** Ends access in three ways after a snapshot, and restores that while the cluster runs, and again after its loss. */
export async function restoreAfterAccessHasEnded(t: ExecutionContext, scene: RestoreScene): Promise<void> {
  const { dir, endpoints, on, runOk } = scene;
  const as = (user: string): EtcdctlOptions => ({ ...kitIn(join(dir, 'users', user), user), endpoints, on });
  const root = etcdctlFor(as('root'));
  const start = (program: string, ...args: readonly string[]) => startStoppable(t, on(program, ...args).flat());
  const file = join(dir, 'before.db');

  await runOk('user', 'add', 'ann', '--role', 'writer');
  for (const name of ['tool', 'gone']) {
    await root('user', 'add', `${name}:leaked`);
    await root('user', 'grant-role', name, 'writer');
  }
  await root('put', '/app/a', 'saved');
  await runOk('snapshot', 'save', file);
  await runOk('user', 'revoke', 'ann', 'writer', '--yes', '--no-restart');
  await runOk('user', 'remove', 'gone', '--yes', '--no-restart');
  const [, password] =
    /"password": ?"(.+?)"/.exec(await runOk('user', 'passwd', 'tool', '--json', '--yes', '--no-restart')) ?? [];

  const clients = start(
    process.execPath,
    endedClients,
    join(dir, 'users'),
    endpoints.join(),
    'ann',
    'tool:leaked',
    'gone:leaked',
  );
  const untilAllAreDenied = async (): Promise<void> => {
    const from = clients.output().length;
    const isDenied = (user: string): boolean => clients.output().includes(`denied ${user}`, from);
    await until('each client is denied', () => ['ann', 'tool', 'gone'].every(isDenied));
    t.notRegex(clients.output(), /accepted/);
  };
  await untilAllAreDenied();

  for (const state of ['running', 'lost']) {
    const watch = start('etcdctl', ...connectionFlags(as('app')), 'watch', '--prefix', '/app/');
    await until(
      'the watch is open',
      async () => (await root('put', '/app/a', 'undone')) && watch.output().includes('undone'),
    );
    if (state === 'lost') await scene.loseData();
    await (state === 'lost'
      ? runOk('recover', '--backup', file, '--yes')
      : runOk('snapshot', 'restore', file, '--yes'));
    t.is(await root('get', '--prefix', '/app/'), '/app/a\nsaved\n', state);
    await root('put', '/app/later', state);
    // etcdctl waits for up to two minutes before it connects again.
    await until('the watch gets the write or an error', () => /later|watch was canceled/.test(watch.output()), 150_000);
    await watch.stop();
    await untilAllAreDenied();
    t.true(await isAllowed({ ...as('app'), login: `tool:${password}` }, 'get', '/app/a'), state);
  }
  await clients.stop();
}
