import test from 'ava';
import { systemClock } from '../../../cluster/clock.ts';
import { revision } from '../../../cluster/numbers.ts';
import { putOperation } from '../../../cluster/operations/kv.ts';
import { Kv } from '../../../cluster/store/index.ts';
import { WatchHub, type WatchMessage, type WatchOptions, type WatchStream } from '../../../cluster/watch/index.ts';
import { until, within } from '../../support/wait.ts';
import { memoryTables } from '../auth/memory-tables.ts';

const all: WatchOptions = {
  range: { key: Buffer.of(0), end: Buffer.of(0) },
  from: revision(0),
  id: 0n,
  puts: true,
  deletions: true,
  previous: false,
  fragments: false,
  progress: false,
  user: undefined,
};

function setting() {
  const kv = new Kv(memoryTables(), { onChange: (at, change) => hub.note(at, change) });
  const grants = { version: 0, mayRead: () => true, accessOf: () => ({}) };
  const hub: WatchHub = new WatchHub({ history: kv, grants, clock: systemClock });
  return { kv, hub };
}

async function take(stream: WatchStream, count: number): Promise<WatchMessage[]> {
  const answers: WatchMessage[] = [];
  while (answers.length < count) {
    const { value, done } = await within('the next response', stream.next());
    if (done) throw new Error('the stream has closed');
    answers.push(value);
  }
  return answers;
}

test('events of one turn are sent in one response, with the latest revision', async (t) => {
  const { kv, hub } = setting();
  const stream = hub.open();
  stream.watch(all);
  for (const key of ['a', 'b', 'c']) kv.apply(putOperation(key, 'v'));
  const [, told] = await take(stream, 2);
  t.like(told, { kind: 'events', revision: 4, events: { length: 3 } });
});

test('a progress response that is requested during a turn follows the events of that turn', async (t) => {
  const { kv, hub } = setting();
  const stream = hub.open();
  stream.watch(all);
  kv.apply(putOperation('a', 'v'));
  stream.requestProgress();
  const kinds = (await take(stream, 3)).map(({ kind }) => kind);
  t.deepEqual(kinds, ['created', 'events', 'progress']);
});

test('a client that sends endless requests and reads nothing is paused until it reads', async (t) => {
  const { hub } = setting();
  const stream = hub.open();
  let asked = 0;
  let waiting = false;
  const asking = (async () => {
    for (; asked < 20_000; asked++) {
      stream.watch(all);
      waiting = true;
      await stream.room();
      waiting = false;
    }
  })();
  await until('the client has to wait', () => waiting && asked >= 1000);
  t.true(asked < 15_000);
  await Promise.all([asking, take(stream, 20_000)]);
  t.is(asked, 20_000);
});

test('a paused client is released when its stream ends', async (t) => {
  const { hub } = setting();
  const stream = hub.open();
  for (let n = 0; n < 15_000; n++) stream.watch(all);
  const waiting = stream.room();
  stream.close();
  await waiting;
  t.deepEqual(await stream.next(), { value: undefined, done: true });
  t.deepEqual(hub.size, { streams: 0, watchers: 0, unsynced: 0 });
});

test('a failed stream returns its error to the reader', async (t) => {
  const stream = setting().hub.open();
  const reading = stream.next();
  stream.fail(new Error('broken'));
  await t.throwsAsync(reading, { message: 'broken' });
});

test('a long history is read in slices, and a watcher that is slightly behind does not wait for its end', async (t) => {
  const { kv, hub } = setting();
  for (let n = 0; n < 5000; n++) kv.apply(putOperation(`${n % 7}`, 'v'));
  const [old, late] = [hub.open(), hub.open()];
  old.watch({ ...all, from: revision(1) });
  late.watch({ ...all, from: revision(4990) });
  const [, told] = await take(late, 2);
  t.like(told, { kind: 'events', revision: 5001, events: { length: 12 } });
  t.is(hub.size.unsynced, 1);
  const answers = (await take(old, 51)).slice(1);
  const lengths = answers.map((answer) => (answer.kind === 'events' ? answer.events.length : 0));
  t.deepEqual(lengths, Array(50).fill(100));
});
