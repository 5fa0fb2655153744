import test from 'ava';
import { mapConcurrentInOrder } from '../../../../cluster/api/services/lease.ts';

/** Answers that a test gives when it likes. */
function runner() {
  const open = new Map<string, { give(): void; fail(error: Error): void }>();
  const answer = (request: string): Promise<string> =>
    new Promise((resolve, reject) => open.set(request, { give: () => resolve(`${request}!`), fail: reject }));
  return { open, answer };
}

async function* asking(...requests: readonly string[]): AsyncGenerator<string> {
  for (const request of requests) yield request;
}

const settled = () => new Promise((resolve) => setImmediate(resolve));

test('requests are sent without waiting for earlier responses, which arrive in order', async (t) => {
  const { open, answer } = runner();
  const answers = mapConcurrentInOrder(asking('a', 'b', 'c'), 10, answer);
  const first = answers.next();
  await settled();
  t.deepEqual([...open.keys()], ['a', 'b', 'c']);
  open.get('c')?.give();
  open.get('a')?.give();
  t.deepEqual(await first, { done: false, value: 'a!' });
  open.get('b')?.give();
  t.deepEqual([(await answers.next()).value, (await answers.next()).value], ['b!', 'c!']);
  t.true((await answers.next()).done);
});

test('there is a limit for pending requests', async (t) => {
  const { open, answer } = runner();
  const answers = mapConcurrentInOrder(asking('a', 'b', 'c'), 2, answer);
  const first = answers.next();
  await settled();
  t.deepEqual([...open.keys()], ['a', 'b']);
  open.get('a')?.give();
  await first;
  void answers.next();
  await settled();
  t.deepEqual([...open.keys()], ['a', 'b', 'c']);
});

test('the first error is thrown in its turn, and later ones are ignored', async (t) => {
  const { open, answer } = runner();
  const answers = mapConcurrentInOrder(asking('a', 'b', 'c'), 10, answer);
  const first = answers.next();
  await settled();
  open.get('c')?.fail(new Error('third'));
  open.get('b')?.fail(new Error('second'));
  open.get('a')?.give();
  t.is((await first).value, 'a!');
  await t.throwsAsync(answers.next(), { message: 'second' });
  t.true((await answers.next()).done);
});

test('an error in the stream of requests is thrown after the responses to the earlier ones', async (t) => {
  async function* breaking() {
    yield 'a';
    throw new Error('gone');
  }
  const { open, answer } = runner();
  const answers = mapConcurrentInOrder(breaking(), 10, answer);
  const first = answers.next();
  await settled();
  open.get('a')?.give();
  t.is((await first).value, 'a!');
  await t.throwsAsync(answers.next(), { message: 'gone' });
});
