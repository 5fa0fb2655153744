import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { withDirLedger } from '../../../wizard/dir/authority.ts';
import { unpackKit, writePackedKit } from '../../../wizard/operations/users/kit-archive.ts';
import { applicationNames, applications } from '../../../wizard/plan/applications.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import { createPlan, membersAt, prepareDir, readPlan, run, writePlan } from './fixtures.ts';

const users = [
  ...applicationNames.map((name) => ({
    name,
    roles: ['root'],
    application: name,
    password: applications[name].usesGateway === true,
  })),
  { name: 'db_2', roles: ['root'] },
];
const sections = { access: { users }, pki: { nameConstraints: true } };
const copyDir = prepareDir(createPlan(sections));

async function stoppedCluster(t: ExecutionContext) {
  const dir = copyDir(t);
  writePlan(dir, createPlan({ ...sections, members: membersAt([await freePort()]) }));
  await recordPlan(dir);
  const read = (path: string): string => readFileSync(join(dir, 'users', path), 'utf8');
  const serialOf = (path: string): string => new X509Certificate(read(path)).serialNumber.toLowerCase();
  return { dir, read, serialOf };
}

test.serial("an application's packed kit has every file that its settings name", async (t) => {
  const { dir } = await stoppedCluster(t);
  for (const name of applicationNames) {
    const path = join(dir, `${name}.kit`);
    const passphrase = await writePackedKit(dir, name, path);
    const { files } = await unpackKit(readFileSync(path), passphrase, path);
    const named = files[applications[name].file]?.match(/[\w-]+\.(crt|key)/g) ?? [];
    t.is(named.filter((file) => file in files).length, 3, name);
  }
});

test.serial("an application's files are renewed and revoked with its user", async (t) => {
  const { dir, read, serialOf } = await stoppedCluster(t);
  const isRevoked = (serial: string) => withDirLedger({ dir }, (ledger) => ledger.revocationOf(serial) !== undefined);
  await run(t, dir, 'user add db_2 --for patroni');
  t.like(readPlan(dir).access.users.at(-1), { roles: ['root'], application: 'patroni', password: true });
  const [first, other] = [serialOf('patroni/patroni-gateway.crt'), serialOf('db_2/db_2-gateway.crt')];
  await run(t, dir, 'cert renew patroni kubernetes --new-key');
  const second = serialOf('patroni/patroni-gateway.crt');
  t.not(second, first);
  for (const end of ['crt', 'key'])
    t.is(read(`kubernetes/apiserver-etcd-client.${end}`), read(`kubernetes/kubernetes.${end}`));
  await run(t, dir, 'cert verify');

  const leaked = read('patroni/patroni.password');
  await runHere(['cert', 'revoke', 'patroni', '--reason', 'key-compromise', '--yes', '--dir', dir]);
  t.deepEqual([await isRevoked(first), await isRevoked(second), await isRevoked(other)], [true, true, false]);
  t.not(read('patroni/patroni.password'), leaked);
  t.is(parse(read('patroni/patroni-etcd.yml')).etcd3.password, read('patroni/patroni.password').trim());
  await runHere(['user', 'remove', 'db_2', '--yes', '--dir', dir]);
  t.true(await isRevoked(other));
});

test.serial("an application's settings follow the plan and the password, which is never printed", async (t) => {
  const { dir, read } = await stoppedCluster(t);
  const password = 'secret: "$&" # \\';
  writeFileSync(join(dir, 'users/patroni/patroni.password'), `${password}\n`);
  const plan = join(dir, 'quorate.yaml');
  writeFileSync(plan, readFileSync(plan, 'utf8').replace('application: kubernetes', 'application: traefik'));
  const { stdout, stderr } = await run(t, dir, 'apply --verbose');
  t.notRegex(stdout + stderr, /secret:/);
  const hosts = readPlan(dir).members.map(({ host, clientPort }) => `${host}:${clientPort}`);
  t.like(parse(read('patroni/patroni-etcd.yml')).etcd3, { password, hosts });
  t.deepEqual(
    readdirSync(join(dir, 'users/kubernetes')).filter((file) => file.includes('etcd')),
    ['traefik-etcd.yml'],
  );
});

test.serial('adding Prometheus as a user points to quorate monitoring', async (t) => {
  const dir = copyDir(t);
  for (const words of [['prometheus'], ['metrics', '--for', 'prometheus']])
    t.regex((await runHere(['user', 'add', ...words, '--dir', dir])).stderr, /quorate monitoring FOLDER/);
});
