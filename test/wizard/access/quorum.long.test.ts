import { readFileSync, writeFileSync } from 'node:fs';
import { testEngine } from '../../support/engines.ts';
import { appliedCluster, rootClient } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { eventually } from '../../support/wait.ts';

/** Enough that a busy machine has steps left after both interruptions. */
const many = 300;
const steps = 4 * many;

const declared = `access:
  roles:
    - { name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }
${Array.from({ length: many }, (_, n) => `    - { name: r${n}, permissions: [{ access: read, prefix: /r${n}/ }] }`).join('\n')}
  users:
    - { name: app, roles: [writer] }
${Array.from({ length: many }, (_, n) => `    - { name: u${n}, roles: [r${n}]${n < 5 ? ', password: true' : ''} }`).join('\n')}
`;

const engine = testEngine('etcd');
const { test } = requires('etcd');

test(`access apply resumes after being killed and after a loss of quorum: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { count: 3, engine, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const file = cluster.at('access.yaml');
  writeFileSync(file, declared);
  const client = rootClient(t, cluster);
  const apply = ['access', 'apply', '--file', file, '--passwords', cluster.at('passwords')];
  const created = async (): Promise<number> => {
    const names = await Promise.all([client.auth.roleList(), client.auth.userList()]);
    return names.flat().filter((name) => /^[ru]\d/.test(name)).length;
  };
  const killed = cluster.start(apply);
  await eventually('some roles are there', async () => (await created()) || undefined);
  killed.kill('SIGKILL');
  t.is((await killed.ended).code, null);
  t.is((await cluster.run(['access', 'plan', '--file', file])).code, 2);
  const before = await created();
  const applying = cluster.start(apply);
  await eventually('more are there', async () => (await created()) > before || undefined);
  await cluster.kill('m2', 'm3');
  const { code, stderr } = await applying.ended;
  t.is(code, 1, stderr);
  t.regex(
    stderr,
    /error: stopped after \d+ of \d+ steps: .+\nhint: start the members, then run the same command again/,
  );
  const without = await cluster.run(['access', 'plan', '--file', file]);
  t.is(without.code, 1);
  t.notRegex(without.stderr, /bug in quorate/);

  t.is((await cluster.run(['up', '-d'])).code, 0);
  const left = await cluster.run(['access', 'plan', '--file', file, '--json']);
  t.is(left.code, 2, left.stderr);
  const passwords = readFileSync(cluster.at('passwords'), 'utf8');
  t.is(passwords.trim().split('\n').length, 5);
  const { steps: stillLeft } = JSON.parse(left.stdout) as { steps: number };
  t.true(stillLeft > 0 && stillLeft < steps, `${stillLeft} steps`);
  const again = await cluster.run(apply);
  t.is(again.code, 0, again.stderr);
  t.is((await cluster.run(['access', 'plan', '--file', file])).code, 0);
  t.is(readFileSync(cluster.at('passwords'), 'utf8'), passwords, 'none is made anew');
  for (const line of passwords.trim().split('\n')) {
    const [name = '', password = ''] = line.split(/\s+/);
    t.truthy(await client.auth.authenticate(name, password));
  }
});
