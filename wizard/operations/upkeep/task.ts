import type { Plan } from '../../plan/plan.js';
import type { Session } from '../../session.js';

/** What a task gets. */
export interface UpkeepJob {
  readonly context: Session;
  readonly plan: Plan;
  /** Whether this task failed the last time. */
  readonly hasFailed: boolean;
  /** Says what was done. */
  did(text: string): void;
  /** Reports a failure after which the task continues; an error that it throws ends it. */
  failed(error: unknown): void;
}

/** Does what is due; says nothing if nothing is. */
export type UpkeepTask = (job: UpkeepJob) => Promise<void>;
