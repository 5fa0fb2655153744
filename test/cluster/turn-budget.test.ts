import test from 'ava';
import { TurnBudget } from '../../cluster/turn-budget.ts';

/**
 * Runs jobs of four steps on a simulated clock. Returns the jobs in the order of their steps, and the steps in each
 * turn.
 */
async function run(jobs: number, stepMs: number, otherWorkMs: number) {
  let now = 0;
  const budget = new TurnBudget(() => now);
  const turns: number[][] = [];
  const beginTurn = (): void => {
    now += otherWorkMs;
    turns.push([]);
    timer = setImmediate(beginTurn);
  };
  let timer = setImmediate(beginTurn);
  const work = async (job: number): Promise<void> => {
    for (let step = 0; step < 4; step++) {
      await budget.nextStep();
      now += stepMs;
      turns.at(-1)?.push(job);
    }
  };
  await Promise.all(Array.from({ length: jobs }, (_, job) => work(job)));
  clearImmediate(timer);
  return { order: turns.flat(), steps: turns.map(({ length }) => length) };
}

test('jobs alternate, and share one budget per turn', async (t) => {
  const { order, steps } = await run(3, 0.25, 0);
  t.is(order.join(''), '012012012012');
  t.is(steps.join(''), '111111111111');
});

test('a step that overruns is followed by turns for other work, but not by arbitrarily many', async (t) => {
  t.is((await run(1, 1, 0)).steps.join(''), '1000100010001');
  t.is((await run(1, 60_000, 0)).steps.indexOf(1, 1), 41);
});

test('long work gets as much time as other work, up to a limit', async (t) => {
  t.is(Math.max(...(await run(20, 1, 4)).steps), 4);
  t.is(Math.max(...(await run(20, 1, 100)).steps), 10);
});
