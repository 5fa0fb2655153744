import test from 'ava';
import { WriteDebt } from '../../cluster/write-debt.ts';

/** @param done - how much of a payment the job does */
function createDebt(done = (work: number): number => work) {
  const immediates: (() => void)[] = [];
  const payments: number[] = [];
  const debt = new WriteDebt({ immediate: (callback) => void immediates.push(callback) }, (work) => {
    payments.push(work);
    return done(work);
  });
  const turn = (writes: number): void => {
    for (let n = 0; n < writes; n++) debt.charge(1);
    for (const callback of immediates.splice(0)) callback();
  };
  return { debt, payments, turn };
}

test('the writes of a turn make one payment, of three times their work', (t) => {
  const { payments, turn } = createDebt();
  for (const writes of [1000, 50_000, 0]) turn(writes);
  t.deepEqual(payments, [3000, 150_000]);
});

test("few writers pay nothing while the job's own steps keep up", (t) => {
  const { debt, payments, turn } = createDebt();
  for (let n = 0; n < 100; n++) {
    turn(30);
    debt.credit(100);
  }
  t.deepEqual(payments, []);
});

test('steps do not pay in advance', (t) => {
  const { debt, payments, turn } = createDebt();
  debt.credit(1_000_000);
  turn(100);
  t.deepEqual(payments, [300]);
});

test('what a job could not do is not added to the next payment', (t) => {
  const { payments, turn } = createDebt(() => 0);
  for (const writes of [100, 100]) turn(writes);
  t.deepEqual(payments, [300, 300]);
});

test('a payment that did more than was due covers the following writes', (t) => {
  const { payments, turn } = createDebt(() => 900);
  for (const writes of [100, 100, 100, 100]) turn(writes);
  t.deepEqual(payments, [300, 300]);
});
