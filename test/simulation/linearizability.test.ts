import test from 'ava';
import { fc } from '../support/fast-check.ts';
import type { Answer, Call, Operation } from './history.ts';
import { agree, effect, isLinearizable } from './linearizability.ts';

// The checker must find what is wrong: each of these histories differs from a right one in a single place.

const never = Number.POSITIVE_INFINITY;
const operation = (began: number, ended: number, call: Call, answer?: Answer): Operation => ({
  key: 'k',
  call,
  began,
  ended,
  answer,
});
const put = (began: number, ended: number, value: string) =>
  operation(began, ended, { kind: 'put', value }, ended === never ? undefined : {});
const get = (began: number, ended: number, value: string | undefined) =>
  operation(began, ended, { kind: 'get' }, { value });
const remove = (began: number, ended: number, changed?: boolean) =>
  operation(began, ended, { kind: 'delete' }, changed === undefined ? undefined : { changed });
const swap = (began: number, ended: number, expected: string | undefined, value: string, answer?: Answer) =>
  operation(began, ended, { kind: 'swap', expected, value }, answer);

const verdict = test.macro({
  exec: (t, history: readonly Operation[], expected: boolean) => t.is(isLinearizable(history), expected),
  title: (title = '', _, expected) => `${title}: ${expected ? 'linearizable' : 'not linearizable'}`,
});

test('a read after a write sees it', verdict, [put(1, 2, 'a'), get(3, 4, 'a')], true);
test('a read after a write misses it', verdict, [put(1, 2, 'a'), get(3, 4, undefined)], false);
test('a read beside a write misses it', verdict, [put(1, 3, 'a'), get(2, 4, undefined)], true);
test(
  'a read that starts at the moment when the write ends misses it',
  verdict,
  [put(1, 3, 'a'), get(3, 4, undefined)],
  true,
);
test(
  'a read returns an older value than an earlier read',
  verdict,
  [put(1, 9, 'a'), get(2, 3, 'a'), get(4, 5, undefined)],
  false,
);
test('a read returns a value that was never written', verdict, [put(1, 2, 'a'), get(3, 4, 'b')], false);
test(
  'two readers see two writes in different orders',
  verdict,
  [put(1, 9, 'a'), put(1, 9, 'b'), get(2, 3, 'a'), get(4, 5, 'b'), get(6, 7, 'a')],
  false,
);
test(
  'a write without a response takes effect late',
  verdict,
  [put(1, never, 'a'), get(2, 3, undefined), get(4, 5, 'a')],
  true,
);
test(
  'a write without a response never takes effect',
  verdict,
  [put(1, never, 'a'), get(2, 3, undefined), get(4, 5, undefined)],
  true,
);
test(
  'a write without a response takes effect twice',
  verdict,
  [put(1, never, 'a'), get(2, 3, 'a'), put(4, 5, 'b'), get(6, 7, 'a')],
  false,
);
test('a write without a response takes effect before it started', verdict, [get(1, 2, 'a'), put(3, never, 'a')], false);
test('a deletion finds a written value', verdict, [put(1, 2, 'a'), remove(3, 4, true), get(5, 6, undefined)], true);
test('a deletion misses a written value', verdict, [put(1, 2, 'a'), remove(3, 4, false)], false);
test(
  'two swaps of the same value both succeed',
  verdict,
  [put(1, 2, 'a'), swap(3, 9, 'a', 'b', { changed: true }), swap(3, 9, 'a', 'c', { changed: true })],
  false,
);
test(
  'one of two swaps succeeds',
  verdict,
  [put(1, 2, 'a'), swap(3, 9, 'a', 'b', { changed: true }), swap(3, 9, 'a', 'c', { changed: false, value: 'b' })],
  true,
);
test(
  'a swap is refused for the value that it expected',
  verdict,
  [put(1, 2, 'a'), swap(3, 4, 'a', 'b', { changed: false, value: 'a' })],
  false,
);
test(
  'a read sees the last of three dependent writes without a response',
  verdict,
  [put(1, never, 'x'), put(2, never, 'a'), swap(3, never, 'b', 'c'), swap(4, never, 'a', 'b'), get(5, 6, 'c')],
  true,
);

const repeat = (count: number, make: (at: number) => readonly Operation[]): Operation[] =>
  Array.from({ length: count }, (_, at) => make(at)).flat();
const outage = repeat(40, (at) => [put(1, never, `lost-${at}`), remove(1, never)]);
const deletions = (count: number) => repeat(count, (at) => [remove(2 + 2 * at, 3 + 2 * at, true)]);

test('40 deletions find a value after 40 puts without a response', verdict, [...outage, ...deletions(40)], true);
test('41 deletions find a value after 40 puts without a response', verdict, [...outage, ...deletions(41)], false);
test(
  'a stale read follows many writes without a response',
  verdict,
  [...outage, put(2, 3, 'a'), put(4, 5, 'b'), get(6, 7, 'a')],
  false,
);

/** The definition of linearizability, without any pruning. */
function hasValidOrder(operations: readonly Operation[], value?: string): boolean {
  if (operations.every(({ answer }) => answer === undefined)) return true;
  return operations.some((next) => {
    const rest = operations.filter((each) => each !== next);
    if (rest.some(({ ended }) => ended < next.began)) return false;
    const [after, expected] = effect(value, next.call);
    return (next.answer === undefined || agree(next.answer, expected)) && hasValidOrder(rest, after);
  });
}

test('the verdict on random histories is that of trying every order', async (t) => {
  const value = fc.constantFrom('a', 'b', 'c');
  const state = fc.constantFrom('a', 'b', 'c', undefined);
  const anyCall: fc.Arbitrary<Call> = fc.oneof(
    fc.record({ kind: fc.constantFrom('get', 'delete') }),
    fc.record({ kind: fc.constant('put'), value }),
    fc.record({ kind: fc.constant('swap'), expected: state, value }),
  );
  const anyOperation = fc
    .tuple(fc.nat(8), fc.nat(3), anyCall, state, fc.boolean())
    .map(([began, duration, call, found, isAnswered]) =>
      isAnswered ? operation(began, began + duration, call, effect(found, call)[1]) : operation(began, never, call),
    );
  const verdicts = new Set<boolean>();
  const agreement = fc.property(fc.array(anyOperation, { minLength: 3, maxLength: 7 }), (history) => {
    const expected = hasValidOrder(history);
    verdicts.add(expected);
    return isLinearizable(history) === expected;
  });
  await fc.assert(agreement, { numRuns: 10_000 });
  t.is(verdicts.size, 2);
});
