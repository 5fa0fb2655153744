import type { Workspace } from '../../members/workspace.ts';

/** The context of an upkeep task. */
export interface UpkeepJob {
  readonly workspace: Workspace;
  /** Whether this task failed the last time. */
  readonly hasFailed: boolean;
  /** Reports a completed action. */
  did(text: string): void;
  /** Reports what needs attention, without failing the task. */
  warn(text: string): void;
  /** Reports a non-fatal failure. To abort the task, throw instead. */
  failed(error: unknown): void;
}

/** Runs the work that is due; prints nothing if there is none. */
export type UpkeepTask = (job: UpkeepJob) => Promise<void>;
