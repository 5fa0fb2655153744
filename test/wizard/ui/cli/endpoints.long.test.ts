import test from 'ava';
import { commands } from '../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';

test('commands that only talk to the store work with one endpoint and no DIR', async (t) => {
  const cluster = await appliedCluster(t, { count: 3 });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const kit = cluster.at('users/root');
  const connection = `--endpoints https://127.0.0.1:${cluster.members[1]?.clientPort} --cacert ${kit}/ca.crt --cert ${kit}/root.crt --key ${kit}/root.key`;
  const json = async (line: string) => {
    const { code, stdout, stderr } = await runHere(
      `${line} ${connection} --json --dir ${cluster.at('none')}`.split(' '),
    );
    t.is(code, 0, stderr);
    return JSON.parse(stdout);
  };
  for (const line of ['status', 'member list'])
    t.deepEqual((await json(line)).members.map(({ name }: { name: string }) => name).sort(), ['m1', 'm2', 'm3']);
  t.is((await json(`snapshot save ${cluster.at('a.db')}`)).checksum, 'verified');
  t.is((await json('defrag')).defragmented.length, 3);
});

test('status does not take wrong credentials for a fault of the cluster', async (t) => {
  const [cluster, other] = await Promise.all([appliedCluster(t, {}), appliedCluster(t, {})]);
  t.is((await cluster.run(['up', '-d'])).code, 0);
  const endpoint = `https://127.0.0.1:${cluster.members[0]?.clientPort}`;
  const [own, foreign] = [cluster, other].map((each) => each.at('users/root'));
  for (const options of [
    `--cacert ${own}/ca.crt`,
    `--cacert ${own}/ca.crt --cert ${foreign}/root.crt --key ${foreign}/root.key`,
    `--cacert ${foreign}/ca.crt --cert ${own}/root.crt --key ${own}/root.key`,
  ]) {
    const { code, stdout, stderr } = await runHere(`status --endpoints ${endpoint} ${options}`.split(' '));
    t.is(code, 1, options);
    t.regex(stdout, /^the cluster: health unknown/, options);
    t.notRegex(stdout + stderr, /https:.*https:/, options);
  }
  await cluster.run(['down']);
  t.regex((await runHere(['status', '--endpoints', endpoint])).stdout, /^the cluster: not healthy/);
});

test('credentials without endpoints are refused, instead of acting as root', async (t) => {
  const cluster = await appliedCluster(t, {});
  const connecting = commands.filter(
    (each) => each.name !== 'adopt' && JSON.stringify(each).includes('--endpoints <urls'),
  );
  t.true(connecting.length > 10);
  for (const { name } of connecting)
    for (const option of ['--cacert', '--cert', '--key', '--user']) {
      const operands =
        { 'kv put': ['a', 'b'], 'access explain': ['app', 'a'] }[name] ?? (name.startsWith('kv') ? ['a'] : []);
      const { code, stderr } = await cluster.run([...name.split(' '), ...operands, option, 'app']);
      t.is(code, 64, `${name} ${option}`);
      t.regex(stderr, /needs --endpoints/, `${name} ${option}`);
    }
});
