import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.ts';
import { runDoctor } from '../support/final-checks/doctor.ts';
import { adminOf, programOf } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { underLoad } from './under-load.ts';

// deploy-journey.long.test.ts has the included store.
const engine = testEngine('etcd');

const whatIsLeft =
  'ls -A /opt /usr/local/bin /etc/quorate /var/lib/quorate /var/lib/etcd /etc/systemd/system/{quorate,etcd}* 2>/dev/null || true';

onServers.test(`each later change of a cluster reaches its hosts: ${engine}`, async (t) => {
  const booted = await bootServers(t, 4);
  const [h1, h2, h3, h4] = booted.servers;
  const { dir, quorate, runOk } = await adminOf(t, { ...booted, servers: [h1, h2, h3] }, engine);
  const program = programOf(engine);
  await runOk('deploy', '--yes', ...program);

  await runOk('user', 'add', 'guest', '--role', 'writer');
  t.is((await quorate('kv', 'put', '/app/x', '1', '--as', 'guest')).code, 0);
  await underLoad(
    t,
    { ...booted, servers: [h1, h2, h3] },
    dir,
    async () => {
      const revocation = await runOk('cert', 'revoke', 'guest', '--yes');
      t.is(revocation.includes('restarted the members'), engine === 'etcd', revocation);
    },
    { pauseMs: 20 },
  );
  t.is((await quorate('kv', 'put', '/app/x', '2', '--as', 'guest')).code, 1);
  await runOk('user', 'remove', 'guest', '--yes');

  // An empty host gets the programs of the others.
  t.regex(await runOk('member', 'add', 'm4', `admin@${h4.name}`, '--yes'), /m4 has joined the cluster as a voter/);
  await runOk('member', 'remove', 'm1', '--yes');
  t.notRegex((await quorate('member', 'list')).stdout, /^m1 /m);
  const plan = join(dir, 'quorate.yaml');
  const text = await readFile(plan, 'utf8');
  // Most of them move.
  const moved = /host: (10\.78\.0\.1[23])\b/g;
  await writeFile(plan, text.replace(moved, 'host: $1, clientPort: 12379, peerPort: 12380'));
  await runOk('deploy', '--yes');
  t.regex((await quorate('status')).stdout, /healthy\n[\s\S]*\.12:12379[\s\S]*\.13:12379/);

  t.is((await quorate('kv', 'get', '/app/x')).stdout, '/app/x\n1\n');
  const checked = await runDoctor((args) => quorate(...args));
  t.not(checked.code, 1, checked.stdout);

  await runOk('deploy', '--remove', '--data', '--yes');
  t.is(await h3.run(whatIsLeft), '/opt:\n\n/usr/local/bin:\n');
});
