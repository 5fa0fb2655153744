// A lessor on a simulated clock, whose log only records and applies its proposals.

import { ClusterError } from '../../../cluster/errors.ts';
import { LeaseDeadlines, Leases, Lessor } from '../../../cluster/lease/index.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { LeaseMetrics } from '../../../cluster/metrics.ts';
import { index, type LeaseId, leaseId, term } from '../../../cluster/numbers.ts';
import type { LeaseAction } from '../../../cluster/operations/action.ts';
import { SimulatedClock } from '../../simulation/clock.ts';
import { Schedule } from '../../simulation/schedule.ts';
import { memoryTables } from '../auth/memory-tables.ts';

export const id = (number: number): LeaseId => leaseId(BigInt(number));

interface Conditions {
  /** The number of keys of each lease. */
  keys: readonly number[];
  /** How long it takes to apply a proposal. */
  proposalMs: number;
  failingProposals: number;
  failingReads: number;
  committed: number;
  applied: number;
}

const usual: Conditions = { keys: [], proposalMs: 0, failingProposals: 0, failingReads: 0, committed: 1, applied: 1 };

function describe(action: LeaseAction): string {
  if (action.kind === 'lease-expire') return `expire ${action.ids.join()} in term ${action.term}`;
  if (action.kind !== 'lease-checkpoint') return action.kind;
  return `checkpoint ${action.leases.map((lease) => `${lease.id}=${lease.seconds}`).join()} in term ${action.term}`;
}

/**
 * Elects a leader in term 2, at time 0. A test may change the returned `conditions` later.
 * @param ttls - in seconds, of the leases 1, 2 and so on
 */
export async function electLeader(ttls: readonly number[], given: Partial<Conditions> = {}) {
  const conditions = { ...usual, ...given };
  const schedule = new Schedule();
  const clock = new SimulatedClock(schedule, 0);
  const deadlines = new LeaseDeadlines(() => clock.now());
  const leases = new Leases(memoryTables(), deadlines);
  const metrics = new LeaseMetrics();
  /** Each line begins with the time in milliseconds. */
  const proposals: string[] = [];
  const lessor = new Lessor({
    leases,
    deadlines,
    countKeysOf: (lease) => conditions.keys[Number(lease) - 1] ?? 0,
    async propose(action) {
      proposals.push(`${clock.now()}: ${describe(action)}`);
      if (conditions.proposalMs > 0) await new Promise<void>((resolve) => clock.after(conditions.proposalMs, resolve));
      if (conditions.failingProposals-- > 0) throw new ClusterError('timeout', 'the proposal was lost');
      if (action.kind === 'lease-expire') for (const lease of action.ids) leases.remove(lease);
    },
    async linearize() {
      if (conditions.failingReads-- > 0) throw new ClusterError('timeout', 'no quorum has responded');
    },
    progress: () => ({ commitIndex: index(conditions.committed), appliedIndex: index(conditions.applied) }),
    clock,
    logger: silentLogger,
    extendMs: 0,
    metrics,
  });
  for (const [at, seconds] of ttls.entries()) leases.grant(id(at + 1), seconds);
  lessor.leadsIn(term(2));
  await schedule.run(0);
  const runUntil = (ms: number): Promise<void> => schedule.run(ms);
  return { lessor, deadlines, leases, metrics, clock, conditions, proposals, runUntil };
}
