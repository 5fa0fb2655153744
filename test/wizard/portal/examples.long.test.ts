import { rootClient } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { inKit } from '../../support/shell.ts';
import { portalHere } from './here.ts';
import { fileOf, invitationOf, type Kit, runOk } from './kits.ts';

const key = '/config/version';
const roles = {
  single: [{ access: 'readwrite', key }],
  mixed: [
    { access: 'readwrite', key },
    { access: 'readwrite', prefix: '/releases/' },
  ],
  range: [{ access: 'readwrite', key, end: `${key}2` }],
  blind: [{ access: 'write', key }],
  dashed: [{ access: 'read', prefix: "-it's/" }],
};

requires('etcdctl').test('the commands that up, join and kits suggest succeed, and overwrite no key', async (t) => {
  const { cluster, home } = await portalHere(t);
  const names = Object.keys(roles);
  const access = {
    roles: Object.entries(roles).map(([name, permissions]) => ({ name, permissions })),
    users: names.map((name) => ({ name, roles: [name] })),
  };
  cluster.writePlan((text) => text.replace(/^access:\n(?: .*\n)*/m, `access: ${JSON.stringify(access)}\n`));
  await runOk(t, cluster, 'apply', '--yes');
  const client = rootClient(t, cluster);
  await client.put(key, '4.2.1');
  const revision = async (): Promise<number> => (await client.range({ key: Buffer.from(key) })).header.revision;
  async function runSuggestion({ folder, name }: Kit, text: string): Promise<void> {
    const [command = 'false'] = /(?<=^ *)etcdctl .*/m.exec(text) ?? [];
    const before = await revision();
    const { failed, stderr } = await inKit(folder, name, command);
    t.false(failed, `${name}: ${command}: ${stderr}`);
    t.is(await revision(), before, `${name}: ${command}`);
  }

  const plannedKit = (name: string): Kit => ({ name, folder: cluster.at(`users/${name}`) });
  await runSuggestion(plannedKit('single'), (await cluster.run(['up', '--detach'])).stdout);
  for (const role of names) {
    const invited = { name: `new-${role}`, folder: `${home}/${role}` };
    const { link, code } = await invitationOf(t, cluster, invited.name, '--role', role);
    process.env.CODE = code;
    await runSuggestion(invited, (await runHere(['join', link, '--code-env', 'CODE', '--out', invited.folder])).stderr);
    for (const kit of [invited, plannedKit(role)]) await runSuggestion(kit, fileOf(kit, 'README.md'));
  }
});
