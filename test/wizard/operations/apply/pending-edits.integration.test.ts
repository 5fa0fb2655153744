import { once } from 'node:events';
import { createServer } from 'node:net';
import test from 'ava';
import type { DoctorFinding } from '../../../../wizard/doctor/finding.ts';
import { plannedCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';

test('edits that are not applied yet are described once, and not as faults', async (t) => {
  const cluster = await plannedCluster(t);
  const print = async (...words: string[]): Promise<string> => {
    const { stdout, stderr } = await cluster.run(words);
    return stdout + stderr;
  };
  t.regex(await print('apply', '--live', '--yes'), /new client kits to hand out, in .*users: app\n/);
  t.regex(await print('plan'), /demo matches its plan/);

  cluster.writePlan((text) => text.replace('name: demo', 'name: prod'));
  t.regex(await print('plan', '--live'), /^prod\n +! cluster\.name .*\nhint: set it back to demo.*\n$/);

  cluster.writePlan((text) => text.replace('name: prod', 'name: demo').replace('/app/', '/app/a/'));
  const narrowed = await print('apply', '--live', '--yes');
  t.regex(narrowed, /readwrite prefix \/app\/a\/ instead of readwrite prefix \/app\/\n/);
  t.notRegex(narrowed, /granted|hand out/);

  const [clientPort, peerPort] = await freePorts(2);
  const entry = `{ name: m2, host: 127.0.0.1, clientPort: ${clientPort}, peerPort: ${peerPort} }`;
  cluster.writePlan((text) => text.replace('members:', `members:\n  - ${entry}`));
  const { found }: { found: DoctorFinding[] } = JSON.parse((await cluster.run(['doctor', '--json'])).stdout);
  t.true(found.some(({ code, what }) => code === 'edit-pending' && what.includes('members[m2]')));
  t.deepEqual(
    found.filter(({ severity }) => severity === 'error'),
    [],
  );

  const otherProgram = createServer((socket) => socket.destroy()).listen(peerPort, '127.0.0.1');
  t.teardown(() => void otherProgram.close());
  await once(otherProgram, 'listening');
  t.regex(await print('plan', '--live'), new RegExp(`^error: .*${peerPort}`, 'm'));
});

test('a revocation does not succeed while a pending edit would give the access', async (t) => {
  const cluster = await plannedCluster(t);
  for (const line of ['apply --yes', 'role add logs --read /logs/'])
    t.like(await cluster.run(line.split(' ')), { code: 0 });
  cluster.writePlan((text) =>
    text.replace(/roles: \[ ?writer/, '$&, logs').replace(/access: read\b/, 'access: readwrite'),
  );
  for (const [line, given] of [
    ['user revoke app logs', 'app the role logs'],
    ['user revoke app --read /logs/', 'app read prefix /logs/'],
    ['role revoke logs --write /logs/', 'the role logs write prefix /logs/'],
  ] as const) {
    const { code, stderr } = await cluster.run(line.split(' '));
    t.true(stderr.includes(`the next apply would give ${given};`), stderr);
    t.is(code, 2);
  }
  t.like(await cluster.run(['user', 'revoke', 'app', '--read', '/other/']), { code: 0 });
});
