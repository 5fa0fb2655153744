import type { ExecutionContext } from 'ava';
import type { EtcdClient } from '#cluster';
import type { AccessDifference } from '../../wizard/access/access-difference.ts';
import { asUser, isAllowed } from '../support/etcdctl.ts';
import { rootClient, type TestCluster } from '../support/local-cluster.ts';
import { prepared } from '../support/prepared-cluster.ts';
import { requires } from '../support/required-tools.ts';
import { sized } from '../support/size.ts';
import { AccessModel, operations, roleLines, sampleKeys, sampleSequences } from './access-model.ts';

type Table = ReadonlyMap<string, string>;

function expectedChanges(before: Table, after: Table): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((cell) => {
    const [was, is] = [before.get(cell), after.get(cell)];
    if (was === is) return [];
    if (is === undefined) return `${cell} loses`;
    return was === undefined ? `${cell} gains ${is}` : `${cell} keeps ${is} ${was}`;
  });
}

/** Reads `readwrite prefix /a/ except prefix /a/b/`. */
function reportedChanges({
  user,
  change,
  access,
  until = 'never',
  previousUntil = 'never',
}: AccessDifference): string[] {
  const [, kind = '', prefix = '', except] = /^(\w+) prefix (\S+)(?: except prefix (\S+))?$/.exec(access) ?? [];
  if (kind === '') return [`unreadable: ${access}`];
  const dates = { loses: '', gains: ` ${until}`, keeps: ` ${until} ${previousUntil}` }[change];
  const keys = sampleKeys.filter((key) => key.startsWith(prefix) && !(except && key.startsWith(except)));
  const allowed = operations.filter((operation) => kind.includes(operation));
  return allowed.flatMap((operation) => keys.map((key) => `${user} ${operation} ${key} ${change}${dates}`));
}

/** The cells that the store allows, for all users. */
async function readCells({ auth }: EtcdClient): Promise<string[]> {
  const cells = new Set<string>();
  for (const user of (await auth.userList()).filter((name) => name !== 'root'))
    for (const role of await auth.userGet(user))
      for (const { access, key } of await auth.roleGet(role))
        for (const line of reportedChanges({ user, change: 'loses', access: `${access} prefix ${Buffer.from(key)}` }))
          cells.add(line.replace(/ loses$/, ''));
  return [...cells].sort();
}

async function checkWithEtcdctl(t: ExecutionContext, cluster: TestCluster, model: AccessModel): Promise<void> {
  const table = model.table();
  for (const user of [...model.rights.keys()].filter((name) => !model.invited.has(name)))
    for (const key of sampleKeys) {
      t.is(await isAllowed(asUser(cluster, user), 'get', key), table.has(`${user} read ${key}`), `${user} ${key}`);
      t.is(
        await isAllowed(asUser(cluster, user), 'put', key, '1'),
        table.has(`${user} write ${key}`),
        `${user} ${key}`,
      );
    }
}

const { serial: test } = requires('etcd', 'etcdctl');

const count = sized(6, 60);

for (let at = 0; at < count; at++) {
  const engine = at % 3 === 0 ? 'etcd' : 'included';
  test(`sequence ${at + 1} reports the model's differences on ${engine}`, async (t) => {
    const steps = (await sampleSequences(count, 30))[at] ?? t.fail();
    const { cluster, run, runOk } = await prepared(t, { engine, keyType: 'ecdsa-p256' });
    for (const line of ['up --detach', ...roleLines]) await runOk(line);
    const root = rootClient(t, cluster);
    const model = new AccessModel();
    const lines: string[] = [];
    for (const step of steps) {
      const before = model.table();
      const { line, isRefused } = model.take(step);
      lines.push(line);
      const { code, stdout, stderr } = await run(`${line} --yes --json`);
      const story = `${lines.join('\n')}\n${stderr}`;
      t.is(code, isRefused ? 1 : 0, story);
      const reported = isRefused ? [] : JSON.parse(stdout).difference.flatMap(reportedChanges);
      t.deepEqual(reported.sort(), expectedChanges(before, model.table()).sort(), story);
      t.deepEqual(await readCells(root), [...model.table().keys()].sort(), story);
      if (lines.length % 15 === 0) await checkWithEtcdctl(t, cluster, model);
    }
    await runOk('access plan');
  });
}
