import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { keysWithPrefix, revision } from '#cluster';
import { engineNames } from '../../../../../wizard/plan/values.ts';
import { etcdctlFor } from '../../../../support/etcdctl.ts';
import { endsBroken } from '../../../../support/final-checks/index.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../../../support/local-cluster.ts';
import { main, quorate, runHere } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { eventually } from '../../../../support/wait.ts';

const withTools = requires('etcd', 'etcdctl');

/** A user's settings, as a shell has them after `. NAME.env`. */
function settingsOf({ at }: TestCluster, user: string): NodeJS.ProcessEnv {
  const lines = readFileSync(at(`users/${user}/${user}.env`), 'utf8').matchAll(/^export (\w+)='?([^'\n]*)'?$/gm);
  return Object.fromEntries([...lines].map(([, name = '', value = '']) => [name, value]));
}

async function runningCluster(
  t: ExecutionContext,
  engine: (typeof engineNames)[number],
  count = 1,
): Promise<TestCluster> {
  const cluster = await appliedCluster(t, { engine, count });
  const up = await cluster.run(['up', '--detach']);
  t.is(up.code, 0, up.stderr);
  return cluster;
}

/** The output of a watch once it has as many lines; then it is told to end. */
async function watched(command: string, args: readonly string[], env: NodeJS.ProcessEnv, lines: number) {
  const child = spawn(command, args, { env: { ...process.env, QUORATE_DIR: '', ...env } });
  const ended = once(child, 'close');
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += chunk;
  });
  await eventually(`${lines} lines of ${args.join(' ')}`, () => output.split('\n').length > lines || undefined);
  child.kill('SIGINT');
  const [code] = await ended;
  return { output, code };
}

for (const engine of engineNames) {
  withTools.test(`quorate kv and etcdctl read, write and print the same keys of the engine ${engine}`, async (t) => {
    const cluster = await runningCluster(t, engine);
    const env = { ...process.env, ...settingsOf(cluster, 'app') };
    const etcdctl = etcdctlFor({ kit: { folder: cluster.at('users/app'), name: 'app' } });
    const kv = async (args: readonly string[], input?: Buffer): Promise<string> => {
      const line = ['kv', ...args, '--dir', cluster.dir];
      const { code, stdout, stderr } = await (input === undefined ? runHere(line) : quorate(line, input));
      t.deepEqual([code, stderr], [0, ''], args.join(' '));
      return stdout;
    };
    t.is(await kv(['put', '/app/a', 'one']), 'OK\n');
    t.is(await kv(['put', '/app/b'], Buffer.from('two\nlines\n')), 'OK\n');
    await etcdctl('put', '/app/c', 'three');
    await etcdctl('put', '/app/a', 'changed');
    for (const args of [
      ['/app/a'],
      ['/app/missing'],
      ['--prefix', '/app/'],
      ['--prefix', '/app/', '--limit', '2'],
      ['/app/a', '/app/c'],
      ['--prefix', '/app/', '--print-value-only'],
    ]) {
      t.is(await kv(['get', ...args]), await etcdctl('get', ...args), args.join(' '));
    }
    const { revision: now, keys } = JSON.parse(await kv(['get', '--json', '/app/a']));
    t.like(keys[0], { key: '/app/a', value: 'changed', modRevision: now, version: 2 });
    const before = ['/app/a', '--rev', String(now - 1)];
    t.is(await kv(['get', ...before]), '/app/a\none\n');
    t.is(await etcdctl('get', ...before), '/app/a\none\n');
    t.is(await kv(['del', '--prefix', '/app/b']), '1\n');
    t.is(await etcdctl('del', '--prefix', '/app/'), '2\n');

    const since = ['watch', '--prefix', '/app/', '--rev', String(now)];
    const ours = await watched(process.execPath, [main, 'kv', ...since], settingsOf(cluster, 'app'), 12);
    const theirs = await watched('etcdctl', since, env, 12);
    t.is(ours.output, `PUT\n/app/a\nchanged\nDELETE\n/app/b\n\nDELETE\n/app/a\n\nDELETE\n/app/c\n\n`);
    t.is(ours.output, theirs.output);
    t.is(ours.code, 130);
  });
}

test('values keep every octet, from stdin to stdout and in JSON', async (t) => {
  const cluster = await runningCluster(t, 'included');
  const value = Buffer.from([0, 255, 10, 27, 13]);
  t.is((await quorate(['kv', 'put', '/app/x', '--dir', cluster.dir], value)).stdout, 'OK\n');
  const args = [main, 'kv', 'get', '--print-value-only', '/app/x', '--dir', cluster.dir];
  t.deepEqual(execFileSync(process.execPath, args), Buffer.concat([value, Buffer.from('\n')]));
  const { keys } = JSON.parse((await cluster.run(['kv', 'get', '/app/x', '--json'])).stdout);
  t.is(keys[0].valueBase64, value.toString('base64'));
});

test('a denied write names the user, and --as selects another one', async (t) => {
  const cluster = await runningCluster(t, 'included');
  const refused = await cluster.run(['kv', 'put', '/other', 'x']);
  t.is(refused.code, 1);
  t.regex(refused.stderr, /^error: etcdserver: permission denied\nhint: .*tried as app: --as NAME/);
  t.is((await cluster.run(['kv', 'put', '/other', 'x', '--as', 'root'])).stdout, 'OK\n');
  const unknown = await cluster.run(['kv', 'get', '/other', '--as', 'ann']);
  t.regex(unknown.stderr, /^error: the plan has no user "ann"\nhint: its users are root, app\n$/);
  const mixed = await cluster.run(['kv', 'get', 'a', 'b', '--prefix']);
  t.deepEqual([mixed.code, mixed.stderr], [64, 'error: --prefix and [end] exclude each other\n']);
});

test('a watch continues at another member when its own one is killed, and misses nothing', async (t) => {
  endsBroken(t, 'm1 was killed');
  const cluster = await runningCluster(t, 'included', 3);
  const [first, ...others] = cluster.members;
  const writer = rootClient(t, cluster, others);
  const { header } = await writer.put('/app/0', '');
  const seen: string[] = [];
  const ended = new AbortController();
  const watching = (async () => {
    const range = { ...keysWithPrefix('/app/'), from: revision(header.revision) };
    for await (const events of rootClient(t, cluster).watch(range, { signal: ended.signal }))
      seen.push(...events.map(({ kv }) => Buffer.from(kv.key).toString()));
  })();
  await eventually('the first event', () => seen.length === 1 || undefined);
  await cluster.kill(first?.name ?? '');
  for (const key of ['/app/1', '/app/2']) await eventually(key, () => writer.put(key, '').catch(() => undefined));
  await eventually('all events', () => seen.includes('/app/2') || undefined);
  t.deepEqual([...new Set(seen)], ['/app/0', '/app/1', '/app/2']);
  ended.abort();
  await t.throwsAsync(watching, { code: 'cancelled' });
});
