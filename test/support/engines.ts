// The engine of a journey that runs on only one. QUORATE_TEST_ENGINE selects it for all of them.

import type { EngineName } from '../../wizard/plan/plan.ts';

export const bothEngines: readonly EngineName[] = ['included', 'etcd'];

const requested = process.env.QUORATE_TEST_ENGINE;
const selected = bothEngines.find((engine) => engine === requested);
if (requested && selected === undefined) throw new Error(`QUORATE_TEST_ENGINE is included or etcd, not ${requested}`);

/** @param byDefault - `etcd` for a journey with steps that only etcd needs */
export const testEngine = (byDefault: EngineName = 'included'): EngineName => selected ?? byDefault;

/** The rows of a table use the engines in turn. */
export const engineOfRow = (row: number): EngineName => testEngine(row % 2 === 0 ? 'etcd' : 'included');
