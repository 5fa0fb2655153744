import type { UnreadResponseLimits } from '../../../../cluster/api/flow/stalls.ts';
import type { UnreadResponses } from '../../../../cluster/api/flow/unread-responses.ts';
import { UnreadResponseBudget } from '../../../../cluster/api/flow/unread-responses.ts';
import { silentLogger } from '../../../../cluster/logger.ts';

const limits: UnreadResponseLimits = { connectionBytes: 1024 ** 2, allBytes: 16 * 1024 ** 2, stallMs: 1000 };

/** What is unread of all connections, with bounds that are not come up to unless told otherwise. */
export const heldAnswers = (options: Partial<UnreadResponseLimits> = {}): UnreadResponseBudget =>
  new UnreadResponseBudget({ ...limits, ...options }, silentLogger);

export const readerOf = (remote: string, held = heldAnswers(), end = (): void => {}): UnreadResponses =>
  held.forConnection(remote, end);
