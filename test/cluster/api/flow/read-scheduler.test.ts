import test, { type ExecutionContext } from 'ava';
import type { CallContext } from '../../../../cluster/api/context.ts';
import { ReadScheduler } from '../../../../cluster/api/flow/read-scheduler.ts';
import type { UnreadResponses } from '../../../../cluster/api/flow/unread-responses.ts';
import { TurnBudget } from '../../../../cluster/turn-budget.ts';
import { heldAnswers, readerOf } from './readers.ts';

/** A turn of the loop takes so long: others are at work in it. */
const turnMs = 0.1;

/** Reads that take turns by a clock of their own, which goes on with reads and with turns of the loop. */
function takingTurns(t: ExecutionContext) {
  const clock = { ms: 0, loops: 0 };
  const count = (): void => {
    clock.loops += 1;
    clock.ms += turnMs;
    timer = setImmediate(count);
  };
  let timer = setImmediate(count);
  t.teardown(() => clearImmediate(timer));
  const turns = new ReadScheduler(() => clock.ms, new TurnBudget(() => clock.ms));
  const busy = (ms: number): void => {
    clock.ms += ms;
  };
  /** A call that reads for so long when its turn has come. */
  const read = async (call: CallContext, ms: number, hasBegun = false): Promise<void> => {
    const turn = turns.wait(call, hasBegun);
    if (turn !== undefined) await turn;
    turns.take(call, () => busy(ms), hasBegun);
  };
  return { clock, turns, busy, read };
}

const callOf = (reader: UnreadResponses, over = false): CallContext => ({ unread: reader, over }) as CallContext;

test('large reads take turns in the event loop, connection by connection, and do not delay small reads', async (t) => {
  const { clock, turns, read } = takingTurns(t);
  const [a, b, light] = ['a', 'b', 'light'].map((remote) => callOf(readerOf(remote))) as [
    CallContext,
    CallContext,
    CallContext,
  ];
  turns.take(light, () => undefined);
  t.is(turns.wait(light), undefined);
  const order: string[] = [];
  const at = new Set<number>();
  const ask = async (call: CallContext): Promise<void> => {
    await read(call, 2);
    order.push(call.unread.remote);
    at.add(clock.loops);
  };
  // Two whose reads are known to be large.
  await ask(a);
  await ask(b);
  order.length = 0;
  at.clear();
  const all = [a, a, a, b].map(ask);
  t.is(turns.wait(light), undefined);
  await Promise.all(all);
  t.deepEqual(order, ['a', 'b', 'a', 'a']);
  t.is(at.size, 4);
});

test("a connection's new calls alternate with the pages of its started range", async (t) => {
  const { read } = takingTurns(t);
  const a = callOf(readerOf('a'));
  await read(a, 2);
  await read(a, 2, true);
  const order: string[] = [];
  const readPages = async (): Promise<void> => {
    for (let page = 0; page < 3; page += 1) await read(a, 2, true).then(() => order.push('page'));
  };
  await Promise.all([readPages(), ...[1, 2].map(() => read(a, 2).then(() => order.push('call')))]);
  t.deepEqual(order, ['page', 'call', 'page', 'call', 'page']);
});

test('waiting small reads all run within a few turns', async (t) => {
  const { clock, turns, busy, read } = takingTurns(t);
  const a = callOf(readerOf('a'));
  for (let times = 0; times < 100; times++) turns.take(a, () => busy(0.2));
  await Promise.all(Array.from({ length: 1000 }, () => read(a, 0)));
  t.true(clock.loops < 20, `${clock.loops} turns`);
});

test('a connection with unread responses is not read further until they are read; its started calls and other connections continue', async (t) => {
  const { turns, read } = takingTurns(t);
  const held = heldAnswers({ connectionBytes: 10 });
  const [a, b] = [callOf(readerOf('a', held)), callOf(readerOf('b', held))];
  a.unread.hold(10, 'answer');
  const waited: string[] = [];
  const waiting = read(a, 0).then(() => waited.push('a'));
  t.is(turns.wait(b), undefined);
  turns.take(b, () => undefined);
  t.is(turns.wait(a, true), undefined);
  turns.take(a, () => undefined);
  await new Promise(setImmediate);
  t.deepEqual(waited, []);
  a.unread.release(1, 'answer');
  await waiting;
  t.deepEqual(waited, ['a']);
});

test('only as many waiting calls resume as there is space for', async (t) => {
  const { turns } = takingTurns(t);
  const a = callOf(readerOf('a', heldAnswers({ connectionBytes: 10 })));
  let reads = 0;
  const ask = async (): Promise<void> => {
    const turn = turns.wait(a);
    if (turn !== undefined) await turn;
    turns.take(a, () => a.unread.hold(10, 'answer'));
    reads += 1;
  };
  const all = Array.from({ length: 5 }, ask);
  for (let expected = 1; expected <= 5; expected++) {
    await new Promise(setImmediate);
    await new Promise(setImmediate);
    t.is(reads, expected);
    a.unread.release(10, 'answer');
  }
  await Promise.all(all);
});

test('a cancelled call reads nothing, and the next one takes its place', async (t) => {
  const { turns, read } = takingTurns(t);
  const reader = readerOf('a', heldAnswers({ connectionBytes: 10 }));
  reader.hold(10, 'answer');
  const gone = { unread: reader, over: false };
  const first = turns.wait(gone as CallContext);
  const second = read(callOf(reader), 0);
  gone.over = true;
  reader.release(10, 'answer');
  await t.throwsAsync(Promise.resolve(first), { message: 'the client disconnected before its turn' });
  await second;
  t.pass();
});
