import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { parseDocument } from 'yaml';
import { formatHexId } from '#cluster';
import { eventually } from '../support/wait.ts';
import { checkCopies, copyOf } from './copies.ts';
import { LocalCluster } from './local-cluster.ts';
import { Writers } from './writers.ts';

// What was acknowledged stays, whoever is killed. The tests go on with each other's cluster.

let cluster: LocalCluster;

test.before('three members come up', async () => {
  cluster = await LocalCluster.start('included', 3);
});

test.after.always('they go down', () => cluster?.stop());

const leader = (): Promise<string> =>
  cluster.as('root', async (client) => {
    const { leader } = await client.status(cluster.endpoints[0] ?? '');
    const name = (await client.memberList()).find(({ id }) => id === leader)?.name;
    if (name === undefined) throw new Error(`no member has the leader's id ${formatHexId(leader)}`);
    return name;
  });

/** Kills members under load, brings them back with `quorate up`, and looks for what was acknowledged. */
async function killUnderLoad(t: ExecutionContext, prefix: string, members: readonly string[]): Promise<void> {
  const writers = new Writers(cluster, prefix, 8);
  try {
    await writers.progress(200);
    await cluster.kill(members);
    if (members.length === 1) await writers.progress(200);
    const { code, stderr } = await cluster.quorate('up', '--detach');
    t.is(code, 0, stderr);
    t.regex(stderr, new RegExp(`started ${[...members].sort().join(', ')}`));
    await writers.progress(200);
  } finally {
    await writers.stop();
  }
  t.log(`${writers.acknowledged.size} puts acknowledged`);
  await checkCopies(t, cluster, prefix, writers.acknowledged);
}

test.serial('no acknowledged put is lost when the leader is killed under load, and the others go on', async (t) => {
  await killUnderLoad(t, '/app/leader/', [await leader()]);
});

test.serial('no acknowledged put is lost when a follower is killed under load, and the others go on', async (t) => {
  const first = await leader();
  await killUnderLoad(t, '/app/follower/', cluster.members.filter((member) => member !== first).slice(0, 1));
});

test.serial('no acknowledged put is lost when all members are killed at once under load', async (t) => {
  await killUnderLoad(t, '/app/all/', cluster.members);
});

test.serial('who comes back answers nobody before they have what was acknowledged', async (t) => {
  for (const round of ['1', '2']) {
    await cluster.as('app', (client) => client.put('/app/last', round));
    await cluster.kill(cluster.members);
    await Promise.all(cluster.members.map((member) => cluster.startMember(member, {})));
    const firstAnswer = async (member: string): Promise<string | undefined> => {
      const { rows } = await eventually(`${member} responds`, () =>
        copyOf(cluster, member, '/app/last').catch(() => undefined),
      );
      return rows[0]?.split(' ')[1];
    };
    t.deepEqual(
      await Promise.all(cluster.members.map(firstAnswer)),
      cluster.members.map(() => round),
    );
  }
});

test.serial('who is alone answers nobody, and status says why', async (t) => {
  await cluster.kill(cluster.members);
  await cluster.startMember('m1', {});
  await delay(1000);
  t.regex((await cluster.quorate('status')).stdout, /m1 +unreachable .*^m1: [^\n]*running, but not serving/ms);
  await cluster.kill(['m1'], 'SIGTERM');
  t.regex(cluster.log('m1').trimEnd().split('\n').at(-1) ?? '', /"stopping: received a signal"/, 'no error');
  t.is((await cluster.quorate('up', '--detach')).code, 0);
});

test.serial('a follower that was away for longer than the log reaches back catches up by a snapshot', async (t) => {
  const plan = join(cluster.dir, 'quorate.yaml');
  const document = parseDocument(await readFile(plan, 'utf8'));
  document.setIn(['cluster', 'settings'], { 'snapshot-count': 100 });
  await writeFile(plan, String(document));
  for (const command of [['down'], ['apply'], ['up', '--detach']]) t.is((await cluster.quorate(...command)).code, 0);
  const first = await leader();
  const [away = ''] = cluster.members.filter((member) => member !== first);
  await cluster.kill([away]);
  const writers = new Writers(cluster, '/app/away/', 4, 50);
  try {
    // 5000 entries are kept for those who lag a little.
    await writers.progress(5300);
  } finally {
    await writers.stop();
  }
  t.false(cluster.log(away).includes('installed a snapshot'));
  const { code, stderr } = await cluster.quorate('up', '--detach');
  t.is(code, 0, stderr);
  await checkCopies(t, cluster, '/app/away/', writers.acknowledged);
  t.true(cluster.log(away).includes('installed a snapshot'));
});
