import { hasCode } from '../../errors.ts';
import type { EncodedChunks } from '../../wire/method.ts';
import type { CallContext } from '../context.ts';
import { minTrackedResponseBytes } from '../flow/unread-responses.ts';

/** A range or transaction that is read in steps, with other work in between. */
export interface PagedRead<Response> {
  readonly isComplete: boolean;
  /** The memory that the pages read so far take. */
  readonly bytes: number;
  /** The memory that the whole response will need, if the remaining keys resemble those read so far. */
  readonly estimatedBytes: number;
  /**
   * Reads the next step. If the first step completes the read, returns the size of the response.
   * @throws {@link ClusterError} `compacted`, `future-revision`
   */
  readNext(): number;
  /** Drops the pages that were read. */
  restart(): void;
  takeResponse(): Response | EncodedChunks;
}

/** A read whose revision is compacted starts again at the latest one. After this many times, it is read in one turn. */
const maxCompactions = 3;
/**
 * A reservation is `headroom` times the estimated size, and at least `minGrowth` times a reservation that was too
 * small.
 */
const headroom = 1.1;
const minGrowth = 1.5;

/**
 * Reads all pages within the memory budget for ranges. Returns undefined if compactions keep interrupting it; the
 * caller then reads everything in one step.
 * @param runStep - checks the permission and runs a step in the call's next turn
 * @param canRestart - whether a compacted revision may be replaced by the latest one
 */
export async function readPages<Response>(
  pages: PagedRead<Response>,
  context: CallContext,
  runStep: (step: () => void, hasBegun: boolean) => Promise<void>,
  canRestart = true,
): Promise<Response | EncodedChunks | undefined> {
  let reserved = 0;
  const readPage = (): void => {
    const bytes = pages.readNext();
    if (reserved === 0 && bytes >= minTrackedResponseBytes) context.hold(bytes);
  };
  for (let compactions = 0; compactions < maxCompactions;) {
    try {
      await runStep(readPage, reserved > 0);
    } catch (error) {
      if (!hasCode(error, 'compacted') || !canRestart) throw error;
      compactions += 1;
      pages.restart();
      continue;
    }
    if (pages.isComplete) return pages.takeResponse();
    reserved = await reserve(pages, reserved, context);
  }
  return undefined;
}

/**
 * Enlarges the reservation if the pages have outgrown it, and returns its size. A range that has to wait drops its
 * pages and starts again afterwards, so waiting ranges hold no memory and cannot block each other.
 */
async function reserve(pages: PagedRead<unknown>, reserved: number, context: CallContext): Promise<number> {
  const budget = context.useRangeBudget();
  if (pages.bytes <= reserved) return reserved;
  const bytes = Math.ceil(Math.max(headroom * pages.estimatedBytes, minGrowth * reserved));
  if (budget.tryReserve(context, bytes)) return bytes;
  pages.restart();
  await budget.reserve(context, bytes);
  return bytes;
}
