import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync } from 'node:fs';
import { connect } from 'node:tls';
import type { ExecutionContext } from 'ava';
import { asUser, etcdctlFor, kitFlags, runEtcdctl } from '../../support/etcdctl.ts';
import { appliedCluster, type TestCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { eventually } from '../../support/wait.ts';

/** A connection with a user's certificate that says nothing, and when it was closed. */
async function connected(cluster: TestCluster, user: string) {
  const file = (name: string): Buffer => readFileSync(cluster.at(`users/${user}/${name}`));
  const socket = connect({
    host: '127.0.0.1',
    port: cluster.members[0]?.clientPort,
    ALPNProtocols: ['h2'],
    ca: file('ca.crt'),
    cert: file(`${user}.crt`),
    key: file(`${user}.key`),
  });
  socket.on('error', () => {});
  const state: { closedAt: number | undefined } = { closedAt: undefined };
  socket.resume().on('close', () => {
    state.closedAt = Date.now();
  });
  await once(socket, 'secureConnect');
  return { socket, state };
}

/** A member that is revoked is let in by no other, and comes back with other certificates, all without a restart. */
async function revokeMember(t: ExecutionContext, cluster: TestCluster): Promise<void> {
  const states = async (): Promise<string> => {
    const { stdout } = await cluster.run(['status', '--json']);
    const { members } = JSON.parse(stdout) as { members: { name: string; state: string }[] };
    const m3 = members.find(({ name }) => name === 'm3')?.state ?? '';
    return `${/^(leader|follower)$/.test(m3) ? 'in' : 'out'}, ${members.filter(({ state }) => state === 'leader').length}`;
  };
  t.is((await cluster.run(['cert', 'revoke', 'm3', '--yes'])).code, 0);
  await eventually('m3 is out, and the others have a leader', async () =>
    (await states()) === 'out, 1' ? true : undefined,
  );
  t.is(await etcdctlFor(asUser(cluster, 'root'))('put', '/app/b', '1'), 'OK\n');
  t.regex((await cluster.run(['status'])).stdout, /m3.* not valid .*revoked/);
  const renewed = await cluster.run(['cert', 'renew', 'm3', '--new-key']);
  t.is(renewed.code, 0, renewed.stderr);
  await eventually('m3 is back', async () => ((await states()) === 'in, 1' ? true : undefined));
}

for (const engine of ['included', 'etcd'] as const) {
  requires('etcd', 'etcdctl').test(
    `a user who is revoked is refused by running members of ${engine}, without a restart, and others are not`,
    async (t) => {
      const cluster = await appliedCluster(t, { engine, count: 3 });
      const up = await cluster.run(['up', '-d']);
      t.is(up.code, 0, up.stderr);
      const pids = cluster.members.map(({ name }) => cluster.pid(name));
      t.is(await etcdctlFor(asUser(cluster, 'app'))('put', '/app/a', '1'), 'OK\n');
      const watching = spawn('etcdctl', [...kitFlags(cluster, 'app'), 'watch', '--prefix', '/app/'], {
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      t.teardown(() => watching.kill('SIGKILL'));
      let seen = '';
      watching.stdout.setEncoding('utf8').on('data', (text: string) => {
        seen += text;
      });
      await eventually('the watch sees a put', async () => {
        await etcdctlFor(asUser(cluster, 'root'))('put', '/app/a', '2');
        return seen.includes('PUT') ? true : undefined;
      });
      const open = await connected(cluster, 'app');

      const revoked = await cluster.run([
        'cert',
        'revoke',
        'app',
        '--reason',
        'key-compromise',
        '--yes',
        '--no-restart',
      ]);
      t.is(revoked.code, 0, revoked.stderr);
      if (engine === 'included') {
        const closedAt = await eventually('the connection is closed', () => open.state.closedAt);
        const late = closedAt - statSync(cluster.at('members/m1/etc/quorate/ca.crl.der')).mtimeMs;
        t.log(`closed ${late.toFixed(0)} ms after the list changed`);
        t.true(late < 5000, `${late} ms`);
        await etcdctlFor(asUser(cluster, 'root'))('put', '/app/a', 'secret');
        t.is(await etcdctlFor(asUser(cluster, 'root'))('get', '/app/a', '--print-value-only'), 'secret\n');
        t.false(seen.includes('secret'));
      }
      open.socket.destroy();
      for (const { clientPort } of cluster.members) {
        t.like(
          await runEtcdctl(asUser(cluster, 'app', clientPort), 'get', '/app/a'),
          { outcome: 'rejected' },
          `at ${clientPort}`,
        );
        t.is(await etcdctlFor(asUser(cluster, 'root', clientPort))('get', '/app/none'), '');
      }
      if (engine === 'included') await revokeMember(t, cluster);
      t.deepEqual(
        cluster.members.map(({ name }) => cluster.pid(name)),
        pids,
      );
    },
  );
}
