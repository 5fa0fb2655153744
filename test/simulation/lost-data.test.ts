import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { initialClusterId, initialMembers } from '../../cluster/members/members.ts';
import { noMember } from '../../cluster/numbers.ts';
import { get, put } from '../cluster/store/operations.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { SimulatedHost } from './host.ts';
import { SimulatedNetwork } from './network.ts';
import { Schedule } from './schedule.ts';

interface Story {
  readonly hosts: readonly SimulatedHost[];
  readonly trace: readonly string[];
  /** Lets time pass. */
  wait(ms: number): Promise<void>;
  /** Whether the host acknowledges that it wrote, within five seconds. */
  puts(host: SimulatedHost, value: string): Promise<boolean>;
  /** What the host answers; undefined when it does not within five seconds. */
  reads(host: SimulatedHost): Promise<string | undefined>;
}

/** Members m0, m1… of one cluster, all started but those that are `late`. `forgetful`: see Simulation. */
async function tell(t: ExecutionContext, size: number, { forgetful = false, late = 0 } = {}): Promise<Story> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-lost-data-'));
  const [schedule, trace] = [new Schedule(), [] as string[]];
  const network = new SimulatedNetwork(schedule);
  const servers = Array.from({ length: size }, (_, at) => ({ name: `m${at}`, peerUrls: [`http://m${at}:2380`] }));
  const members = initialMembers(servers, 'lost data');
  const hosts = members.map(
    (self, owner) =>
      new SimulatedHost({
        owner,
        folder,
        self,
        schedule,
        network,
        access: undefined,
        isJoining: false,
        maxSyncMs: 0,
        snapshotEntries: 100,
        catchUpEntries: 100,
        isForgetful: forgetful,
        clusterId: initialClusterId(members.map(({ id }) => id)),
        members: () => members,
        lookUp: async () => [],
        random: seededRandom(owner + 1),
        note: (line) => trace.push(`${schedule.now} ${self.name} ${line}`),
        onFailure: (error) => trace.push(`${schedule.now} ${self.name} failed: ${error.message}`),
      }),
  );
  const wait = (ms: number) => schedule.run(schedule.now + ms);
  const within = async <Result>(asked: Promise<Result> | undefined): Promise<Result | undefined> => {
    let result: Result | undefined;
    asked?.then(
      (answer) => {
        result = answer;
      },
      () => {},
    );
    await schedule.run(schedule.now + 5000, () => result !== undefined);
    return result;
  };
  t.teardown(async () => {
    for (const host of hosts) host.stop();
    await schedule.run(schedule.now);
    await rm(folder, { recursive: true, force: true });
  });
  for (const host of hosts.slice(0, size - late)) host.start();
  await wait(3000);
  return {
    hosts,
    trace,
    wait,
    puts: async ({ replica }, value) =>
      (await within(replica?.consensus.propose(put('key', value), undefined))) !== undefined,
    reads: async ({ replica }) => {
      const read = async (): Promise<string> => {
        await replica?.consensus.linearize(new AbortController().signal);
        const [found] = replica?.state.keys.range(get('key')).kvs ?? [];
        return found === undefined ? 'nothing' : Buffer.from(found.value).toString();
      };
      return within(replica && read());
    },
  };
}

/** One member lags, one is away, and the third of those that acknowledged a write comes back without its data. */
async function loseAnAcknowledgedWrite(t: ExecutionContext, forgetful: boolean) {
  const story = await tell(t, 3, { forgetful });
  const [holder, emptied, lagging] = story.hosts as [SimulatedHost, SimulatedHost, SimulatedHost];
  t.true(await story.puts(holder, 'before'));
  lagging.stop();
  t.true(await story.puts(holder, 'acknowledged'));
  holder.stop();
  emptied.loseData();
  await story.wait(100);
  lagging.start();
  emptied.start();
  return { ...story, holder, emptied, lagging };
}

test('a member that lost its data does not help to elect a leader without acknowledged writes', async (t) => {
  const { holder, emptied, lagging, trace, wait, reads } = await loseAnAcknowledgedWrite(t, false);
  for (let start = 0; start < 3; start += 1) {
    await wait(5000);
    t.false(emptied.isUp, trace.join('\n'));
    t.is(lagging.replica?.leadership.leader, noMember);
    emptied.start();
  }
  holder.start();
  await wait(3000);
  t.is(await reads(lagging), 'acknowledged', trace.join('\n'));
});

test('if its data were accepted as complete, the write would be lost', async (t) => {
  const { lagging, reads, trace, wait } = await loseAnAcknowledgedWrite(t, true);
  await wait(2000);
  t.is(await reads(lagging), 'before', trace.join('\n'));
});

test('members that lost their data do not form a new cluster', async (t) => {
  const { hosts, puts, wait, reads, trace } = await tell(t, 3);
  const [holder, ...emptied] = hosts as [SimulatedHost, SimulatedHost, SimulatedHost];
  t.true(await puts(holder, 'acknowledged'));
  holder.stop();
  for (const host of emptied) host.loseData();
  await wait(100);
  for (const host of emptied) host.start();
  await wait(20_000);
  for (const host of emptied) t.is(host.replica?.leadership.leader ?? noMember, noMember, trace.join('\n'));
  t.regex(trace.join('\n'), /waiting for other members before this one starts for the first time.*m0/);
  holder.start();
  await wait(3000);
  for (const host of emptied) t.false(host.isUp, trace.join('\n'));
  t.is(await reads(holder), undefined, 'one of three is no majority');
});

test('a cluster begins although a member loses its disk before all have started', async (t) => {
  const { hosts, wait, puts, trace } = await tell(t, 3, { late: 1 });
  const [, emptied, late] = hosts as [SimulatedHost, SimulatedHost, SimulatedHost];
  emptied.loseData();
  await wait(100);
  emptied.start();
  late.start();
  await wait(3000);
  t.true(await puts(emptied, 'value'), trace.join('\n'));
});
