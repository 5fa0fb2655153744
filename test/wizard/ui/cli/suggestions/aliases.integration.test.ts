import { etcdctlFor } from '../../../../support/etcdctl.ts';
import { appliedCluster } from '../../../../support/local-cluster.ts';
import { requires } from '../../../../support/required-tools.ts';

requires('etcdctl').test("the manual's aliases work on a running cluster", async (t) => {
  const cluster = await appliedCluster(t, { count: 1 });
  const etcdctl = etcdctlFor({ kit: { folder: cluster.at('users/root'), name: 'root' } });
  const run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(line.split(' '));
    t.is(code, 0, stderr);
    return stdout;
  };
  await run('up --detach');
  await run('put /app/a b');
  t.is(await etcdctl('get', '/app/a'), '/app/a\nb\n');
  await run('endpoint health -w table');
  for (const format of ['-o json', '-ojson', '-o=json', '--write-out=json'])
    t.like(JSON.parse(await run(`describe user app ${format}`)), { name: 'app' });
  t.is(await run('certificate inspect app --pem'), await run('cert show app --pem'));
  cluster.writePlan((text) => text.replace('prefix: /app/', 'prefix: /other/'));
  await run('apply -auto-approve');
  t.regex(await etcdctl('role', 'get', 'writer'), /\/other\//);

  await run('user revoke-role app writer');
  t.notRegex(await etcdctl('user', 'get', 'app'), /writer/);
  await run('user delete app --yes');
  t.notRegex(await etcdctl('user', 'list'), /app/);

  const [id = ''] = (await etcdctl('member', 'list')).split(',');
  const byId = await cluster.run(['member', 'remove', id, '--yes']);
  t.is(byId.code, 64);
  t.regex(byId.stderr, /not its name\nhint: quorate member remove m1 /);
});
