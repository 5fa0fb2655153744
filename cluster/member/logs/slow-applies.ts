import { decodeCommand } from '../../apply/command.ts';
import { type Logger, RateLimitedLog } from '../../logger.ts';
import type { Metrics } from '../../metrics.ts';
import { describeAction } from '../../operations/describe.ts';
import type { Entry } from '../../raft/types.ts';

/**
 * Warns of entries that took long to apply, because everything else waits for them. Uses etcd's message, without
 * values.
 */
export function createSlowApplyLogger(logger: Logger, metrics: Metrics, slowMs: number) {
  const log = new RateLimitedLog(logger, 1000);
  return (entry: Entry, tookMs: number): void => {
    metrics.slowApplies += 1;
    if (entry.kind !== 'command') return;
    const fields = {
      took: `${tookMs.toFixed(3)}ms`,
      'expected-duration': `${slowMs}ms`,
      prefix: '',
      request: describeAction(decodeCommand(entry.data, entry.index).action),
    };
    log.warn('apply request took too long', fields, 'slow');
  };
}
