import { ClusterError } from '../errors.ts';
import type { StateView } from '../store/index.ts';
import { turnBudget } from '../turn-budget.ts';

/** The state at one index, implemented by the store's StateView. */
export type ReadView = Pick<StateView, 'index' | 'table' | 'close'>;

/** A view that can also check the state on disk for damage. */
export type VerifiableReadView = Pick<StateView, keyof ReadView | 'verify'>;

/**
 * Lets other work run.
 * @throws {@link ClusterError} `cancelled` when the caller has disconnected
 */
export async function yieldToEventLoop(signal: AbortSignal | undefined): Promise<void> {
  await turnBudget.nextStep();
  if (signal?.aborted) throw new ClusterError('cancelled', 'the caller disconnected', { cause: signal.reason });
}
