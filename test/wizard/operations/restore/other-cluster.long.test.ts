import { readFileSync } from 'node:fs';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane, reply } from '../../../support/tmux.ts';
import { undoLine } from './undo.ts';

requires('etcdctl').test("another cluster's snapshot needs an option, and its users get no access", async (t) => {
  const other = await prepared(t, {});
  const file = other.cluster.at('other.db');
  await other.runOk('up -d');
  const theirs = etcdctlFor(asUser(other.cluster, 'root'));
  await theirs('user', 'add', 'ops:theirs');
  await theirs('user', 'grant-role', 'ops', 'root');
  await theirs('put', '/app/theirs', 'staging');
  await other.runOk('user add guest --read /g/ --until 2098-01-31');
  await other.runOk(`snapshot save ${file}`);

  const { cluster, run, runOk } = await prepared(t, {});
  const root = etcdctlFor(asUser(cluster, 'root'));
  const signsIn = () => isAllowed({ ...asUser(cluster, 'app'), login: 'ops:theirs' }, 'get', '/pay/');
  await runOk('up -d');
  t.regex(
    (await run(`recover --backup ${file}`)).stderr,
    /other\.db is a snapshot of another cluster.*--yes confirms it/s,
    'a cluster without keys takes any snapshot',
  );
  await root('put', '/app/ours', 'production');
  const whole = [`snapshot restore ${file}`, `recover --backup ${file}`];
  for (const before of ['status', 'down']) {
    await runOk(before);
    for (const line of before === 'down' ? whole : [...whole, `snapshot restore ${file} --prefix /app/`]) {
      const { code, stderr } = await run(`${line} --yes`);
      t.regex(stderr, /other\.db is a snapshot of another cluster.*--other-cluster/s, line);
      t.is(code, 1);
    }
    const said = await runOk(`snapshot restore ${file} --yes --other-cluster`);
    t.regex(said, /of another cluster.*does not know: guest, ops;/s);
    t.notRegex(said, /without --backup/);
    t.false(await signsIn(), before);
    if (before === 'down') continue;
    await runOk(undoLine(said));
    t.is(await root('get', '--prefix', '/app/'), '/app/ours\nproduction\n');
  }
  const kept = await runOk(`snapshot restore ${file} --yes --other-cluster --keep-users`);
  t.true(await signsIn());
  t.regex(await runOk('user show guest'), /guest-reader: .*; until 2098-01-31/);
  const identities = async (etcdctl: typeof root) => (await etcdctl('role', 'list')).match(/^quorate-cluster\/.*/gm);
  t.is((await identities(root))?.length, 1);
  t.notDeepEqual(await identities(root), await identities(theirs));
  await runOk(undoLine(kept));
  await runOk(/quorate (user remove [^\n]+)/.exec(kept)?.[1] ?? 'no such hint');
  t.false(await signsIn());

  await theirs('role', 'delete', String(await identities(theirs)));
  await theirs('snapshot', 'save', other.cluster.at('old.db'));
  const { stderr } = await run(`snapshot restore ${other.cluster.at('old.db')} --prefix /app/ --yes`);
  t.regex(stderr, /its members are at .*--other-cluster/s, 'without an identity, the addresses are compared');
});

requires('etcd', 'etcdctl').test('clusters with the same name and addresses are told apart', async (t) => {
  const other = await prepared(t, { engine: 'etcd' });
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd' });
  const [theirs, ours] = [other.cluster.at('../saved.db'), cluster.at('../saved.db')];
  cluster.writePlan(() => readFileSync(other.cluster.at('quorate.yaml'), 'utf8'));
  await other.runOk('up -d');
  await etcdctlFor(asUser(other.cluster, 'root'))('snapshot', 'save', theirs);
  await other.runOk('down');

  await runOk('up -d --yes');
  const root = etcdctlFor(asUser({ ...cluster, members: other.cluster.members }, 'root'));
  await root('put', '/app/a', 'saved');
  await root('snapshot', 'save', ours);
  await root('del', '--from-key', '');
  t.regex((await run(`snapshot restore ${theirs} --yes`)).stderr, /another identity.*--other-cluster/s);
  t.regex(await runOk(`snapshot restore ${ours} --prefix /app/ --yes`), /restored 1 key/);
});

requires('tmux').test("at a terminal, another cluster's snapshot has a question of its own", async (t) => {
  const [other, own] = [await prepared(t, {}), await prepared(t, {})];
  const file = other.cluster.at('other.db');
  for (const line of ['up -d', 'kv put /app/a theirs', `snapshot save ${file}`]) await other.runOk(line);
  await own.runOk('up -d');
  const restore = `${process.execPath} ${main} snapshot restore ${file} --prefix /app/ --dir ${own.cluster.dir}`;

  const declined = openPane(t, restore);
  await reply(declined, "Use another cluster's snapshot", 'n');
  await declined.shows(/ended with 130/);
  const confirmed = openPane(t, restore);
  await reply(confirmed, "Use another cluster's snapshot", 'y');
  await reply(confirmed, 'Restore 1 key', 'y');
  await confirmed.shows(/ended with 0/);
  t.is(await own.runOk('kv get /app/a'), '/app/a\ntheirs\n');
});
