import { PermissionChecker } from '../apply/permissions.ts';
import type { Consensus } from '../consensus.ts';
import { type LeaseDeadlines, LeaseKeeper, Lessor } from '../lease/index.ts';
import type { LeaseMetrics } from '../metrics.ts';
import type { ReplicaOptions } from './replica-options.ts';
import type { MemberState } from './state.ts';

interface LeasingParts extends Pick<ReplicaOptions, 'network' | 'clock' | 'logger' | 'electionMs'> {
  readonly state: MemberState;
  readonly deadlines: LeaseDeadlines;
  readonly consensus: Consensus;
  readonly timeoutMs: number;
  readonly metrics: LeaseMetrics;
}

const topic = 'leases';

/** Creates the lessor and the keeper, and answers other members' lease requests. */
export function createLeaseServices(parts: LeasingParts): { readonly lessor: Lessor; readonly keeper: LeaseKeeper } {
  const { state, deadlines, consensus, network, clock, logger, electionMs, timeoutMs, metrics } = parts;
  const { leases, keys, auth } = state;
  const lessor = new Lessor({
    leases,
    deadlines,
    countKeysOf: (lease, max) => keys.countKeysOf(lease, max),
    propose: (action) => consensus.propose(action, undefined),
    linearize: () => consensus.linearize(),
    progress: () => consensus.status(),
    clock,
    logger,
    extendMs: electionMs,
    metrics,
  });
  const permissions = new PermissionChecker(auth, keys);
  const keeper = new LeaseKeeper({
    lessor,
    deadlines,
    consensus,
    check: (caller, lease) => permissions.checkKeepAlive(caller, lease),
    ask: (leader, requests) => network.ask(leader, topic, requests),
    clock,
    timeoutMs,
    certainMs: electionMs / 10,
    metrics,
  });
  network.onRequest(topic, (_, requests) => keeper.answer(requests));
  return { lessor, keeper };
}
