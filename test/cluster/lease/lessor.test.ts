import { setImmediate as nextTurn } from 'node:timers/promises';
import test from 'ava';
import { systemClock } from '../../../cluster/clock.ts';
import { LeaseDeadlines, Leases, Lessor } from '../../../cluster/lease/index.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { index, type Term, term } from '../../../cluster/numbers.ts';
import { memoryTables } from '../auth/memory-tables.ts';

const rows: Record<string, readonly [meanwhile: readonly (Term | undefined)[], isReady: boolean]> = {
  'keeps leading': [[], true],
  'is deposed': [[undefined], false],
  'is elected again': [[undefined, term(4)], false],
};

for (const [title, [meanwhile, isReady]] of Object.entries(rows))
  test(`a leader that ${title} while it loads the leases ${isReady ? 'serves' : 'does not serve'} them`, async (t) => {
    const loading: (() => void)[] = [];
    const deadlines = new LeaseDeadlines(() => systemClock.now());
    const lessor = new Lessor({
      leases: new Leases(memoryTables(), deadlines),
      deadlines,
      countKeysOf: () => 0,
      propose: async () => {},
      linearize: () => new Promise((resolve) => loading.push(resolve)),
      progress: () => ({ commitIndex: index(1), appliedIndex: index(1) }),
      clock: systemClock,
      logger: silentLogger,
      extendMs: 0,
    });
    t.teardown(() => lessor.stop());
    for (const each of [term(2), ...meanwhile]) lessor.leadsIn(each);
    loading[0]?.();
    await nextTurn();
    if (isReady) t.is(lessor.leading(), term(2));
    else t.throws(() => lessor.leading(), { code: 'not-leader' });
  });
