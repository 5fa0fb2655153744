import type { Clock } from '../clock.ts';
import type { Consensus } from '../consensus.ts';
import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import type { Logger } from '../logger.ts';
import type { Action } from '../operations/action.ts';

interface OwnProposalParts {
  readonly consensus: Consensus;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Errors after which a retry may succeed. */
const transientErrors: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  'no-leader',
  'leader-changed',
  'timeout',
  'timeout-leader-failure',
  'timeout-connection-lost',
  'too-many-requests',
]);

/** Proposes an action repeatedly, until it is applied or fails with an error that is not transient. */
export async function proposeUntilApplied(
  { consensus, clock, logger }: OwnProposalParts,
  action: Action,
): Promise<void> {
  for (;;) {
    try {
      await consensus.propose(action, undefined);
      return;
    } catch (error) {
      if (!(error instanceof ClusterError) || !transientErrors.has(error.code)) {
        logger.error('a proposal of this member was refused', { kind: action.kind, error });
        return;
      }
      logger.warn('a proposal of this member was not applied, retrying', { kind: action.kind, error });
      await new Promise<void>((resolve) => void clock.after(200, resolve));
    }
  }
}
