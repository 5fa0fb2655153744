import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { programOf, withCommandHost } from '../servers/quorate.ts';
import { bootServers, onServersWith } from '../servers/servers.ts';
import { clientOf, folderWithPlan } from '../servers/site.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { fingerprintsIn } from '../support/refusals.ts';
import { findProblemsOfRow } from './columns.ts';
import { encryptCaKeys, environmentFor, type Fixture } from './fixture.ts';
import { hostRows } from './rows.ts';

/** One member of etcd on a booted host. */
async function hostFixture(t: ExecutionContext): Promise<Fixture> {
  const network = withCommandHost(t, await bootServers(t, 1));
  const [host] = network.servers;
  const admin = await folderWithPlan(t, network, { engine: 'etcd', ports: ', clientPort: 2379' });
  const { dir } = admin;
  const [files, saved] = [temporaryFolder(t), temporaryFolder(t)];
  const plan = join(dir, 'quorate.yaml');
  await admin.runOk('deploy', '--yes', ...programOf('etcd'));
  const root = await clientOf(t, network, admin, 'root');
  const paths = '/etc/quorate* /var/lib/etcd';
  await host.run(`systemctl stop etcd && tar -cPf saved.tar ${paths} /etc/systemd/system`);
  await execute('cp', ['-a', `${dir}/.`, saved]);
  const readStore = async (): Promise<string | undefined> => {
    if ((await host.run('ss -Hltn sport = 2379')).trim() === '') return undefined;
    return (await root('user', 'list')) + (await root('role', 'get', 'writer'));
  };
  return {
    begin: async () => {},
    home: files,
    run: (line, { passphrase } = {}) =>
      network.runCommand([...line.replace('FILES', files).split(' '), '--yes', '--dir', dir], {
        ...environmentFor(line, passphrase),
        HOME: files,
      }),
    editPlan: (edit) => writeFileSync(plan, edit(readFileSync(plan, 'utf8'))),
    encryptCa: () => encryptCaKeys(dir),
    observe: async () => ({
      plan: readFileSync(plan, 'utf8'),
      applied: readFileSync(join(dir, 'applied.yaml'), 'utf8'),
      settings: await host.run('cat /etc/quorate/member.env'),
      files: new Map(fingerprintsIn(dir)),
      access: await readStore(),
      members: await host.run('cat /etc/quorate/*.env; systemctl show -p InvocationID etcd'),
    }),
    async reset(state) {
      for (const name of readdirSync(files)) rmSync(join(files, name), { recursive: true });
      rmSync(dir, { recursive: true });
      await execute('cp', ['-a', saved, dir]);
      await host.run(`systemctl stop etcd && rm -r ${paths} && tar -xPf saved.tar && systemctl daemon-reload`);
      if (state === 'running') await host.run('systemctl reset-failed && systemctl start etcd');
    },
  };
}

const { serial: test } = onServersWith('etcd');

test('commands on a host change only what they name', async (t) => {
  const fixture = await hostFixture(t);
  const problems: string[] = [];
  for (const row of hostRows) problems.push(...(await findProblemsOfRow(fixture, row)));
  t.is(problems.join('\n'), '');
});
