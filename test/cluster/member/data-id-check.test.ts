import test from 'ava';
import type { Clock } from '../../../cluster/clock.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { DataIdStore } from '../../../cluster/member/data/ids.ts';
import { DataIdCheck } from '../../../cluster/member/data-id-check.ts';
import { initialMembers, Members } from '../../../cluster/members/members.ts';
import { index, type MemberId } from '../../../cluster/numbers.ts';
import type { RpcHandler } from '../../../cluster/peers/network.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { memoryTables } from '../auth/memory-tables.ts';

const founders = initialMembers(
  ['m1', 'm2', 'm3'].map((name) => ({ name, peerUrls: [`http://${name}:2380`] })),
  'beginning',
);
const [m1, m2, m3] = founders.map(({ id }) => id) as [MemberId, MemberId, MemberId];

interface Started {
  readonly dataIds: DataIdStore;
  /** One round: the member counts acceptances, and asks the members that are missing. */
  turn(): Promise<void>;
  outcome(): string;
  readonly admitted: Promise<void>;
}

/** Members of a new cluster, each of which does something only in its turn. */
class NewCluster {
  readonly #answers = new Map<MemberId, RpcHandler>();
  readonly #down = new Set<MemberId>();

  async start(id: MemberId, data: string, { amongOldCluster = false } = {}): Promise<Started> {
    const members = new Members(memoryTables());
    members.initialise(founders);
    let next = (): void => {};
    const clock: Clock = {
      now: () => 0,
      every: () => () => {},
      immediate() {},
      paced() {},
      microtask() {},
      after(_, callback) {
        next = callback;
        return () => {};
      },
    };
    const dataIds = await DataIdStore.open(new SimulatedDisk(() => 0).boot(), '/log');
    const check = new DataIdCheck({
      self: { id, name: members.member(id)?.name ?? '' },
      data,
      dataIds,
      hasRun: false,
      clock,
      state: { members, appliedIndex: index(0), durableIndex: index(0) },
      knownMembers: { findMembers: async () => [] },
      lookUpAnyCluster: async () => founders.map((member) => ({ ...member, clientUrls: ['http://old:2379'] })),
      logger: { debug() {}, info() {}, warn() {}, error() {} },
      network: {
        ask: async (to, _, request) => {
          if (amongOldCluster) throw new ClusterError('wrong-cluster', 'the cluster ids differ');
          const answer = this.#answers.get(to);
          if (answer === undefined || this.#down.has(to)) throw new ClusterError('connection-failed', 'it is down');
          return answer(id, request);
        },
        onRequest: (_, answer) => void this.#answers.set(id, answer),
      },
    });
    let outcome = 'waits';
    const admitted = check.admitted();
    admitted.then(
      () => {
        outcome = 'takes part';
      },
      (error: unknown) => {
        outcome = error instanceof ClusterError ? error.code : String(error);
      },
    );
    await settled();
    const turn = async (): Promise<void> => {
      next();
      await settled();
    };
    return { dataIds, turn, admitted, outcome: () => outcome };
  }

  setDown(id: MemberId, isDown: boolean): void {
    if (isDown) this.#down.add(id);
    else this.#down.delete(id);
  }
}

async function settled(): Promise<void> {
  for (let time = 0; time < 100; time += 1) await new Promise((resolve) => setImmediate(resolve));
}

test('members of a new cluster begin once all have accepted one another', async (t) => {
  const cluster = new NewCluster();
  const started = [await cluster.start(m1, 'a'), await cluster.start(m2, 'b')];
  for (const one of [...started, ...started]) await one.turn();
  t.deepEqual(
    started.map((one) => one.outcome()),
    ['waits', 'waits'],
  );
  started.push(await cluster.start(m3, 'c'));
  for (const one of [...started, ...started, ...started]) await one.turn();
  for (const one of started) t.is(one.outcome(), 'takes part');
});

test('an acceptance does not count when a member has lost its data since', async (t) => {
  const cluster = new NewCluster();
  const [first, second, late] = [
    await cluster.start(m1, 'a'),
    await cluster.start(m2, 'b'),
    await cluster.start(m3, 'c'),
  ];
  // All have accepted the late one, which has not counted them yet.
  await late.turn();
  for (const one of [first, second, first, second]) await one.turn();
  t.deepEqual(
    [first, second, late].map((one) => one.outcome()),
    ['takes part', 'takes part', 'waits'],
  );

  // The first two acknowledge a write; then one is down, and the other one has lost it.
  cluster.setDown(m1, true);
  const emptied = await cluster.start(m2, 'lost');
  for (const one of [late, emptied, late, emptied, late, emptied]) await one.turn();
  t.deepEqual(
    [emptied, late].map((one) => one.outcome()),
    ['waits', 'waits'],
  );

  cluster.setDown(m1, false);
  for (const one of [late, emptied, late, emptied]) await one.turn();
  t.deepEqual(
    [emptied, late].map((one) => one.outcome()),
    ['data-dir-refused', 'takes part'],
  );
  t.is(late.dataIds.members.get(m2), 'b');
});

test('a founder whose peers still run the old cluster reports that, and how to rebuild or rejoin', async (t) => {
  const founder = await new NewCluster().start(m1, 'a', { amongOldCluster: true });
  await founder.turn();
  const error = await t.throwsAsync(founder.admitted, { instanceOf: ClusterError });
  t.regex(error.message, /m\d belongs to another cluster/);
  t.regex(error.hint ?? '', /stop all members of the old one.*quorate member replace m\d$/);
});
