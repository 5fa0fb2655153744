// Recognizes a plan that a later edit by hand has replaced, as when the job of an older commit is retried. Such edits
// keep the `revision`, so DIR logs a hash of each applied plan, with its commit.

import { hash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { ignoreMissing } from '#pki';
import { findAddedAccess } from '../plan/added-access.ts';
import { openPlanText } from '../plan/parse.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { PlanRecord } from './applied-plan.ts';
import type { DirState } from './dir-state.ts';
import { currentJob } from './job.ts';
import { appliedPlanFile, historyFile, planFile } from './layout.ts';
import { findPlanOrigin } from './plan-commit.ts';
import { StateSection } from './state.ts';

const logSchema = z.object({
  /** The last entry is the current plan. */
  plans: z.array(z.object({ hash: z.string(), commit: z.string().optional() })),
  /** The commits that precede an applied plan. The jobs of some may never have run. */
  earlierCommits: z.array(z.string()),
});
type Log = z.infer<typeof logSchema>;

const section = new StateSection('appliedPlans', logSchema);

const maxEntries = 500;

const hashOf = (text: string): string => hash('sha256', text).slice(0, 24);

const readLog = async (dirState: DirState): Promise<Log> =>
  (await section.read(dirState)) ?? { plans: [], earlierCommits: [] };

/**
 * Logs that the plan file, which has this text, begins to replace the record. The caller must hold DIR's lock. An apply
 * that changes nothing leaves DIR as it is, except that a job logs a new commit, because it can be retried.
 */
export async function logAppliedPlan(dirState: DirState, record: PlanRecord, text: string): Promise<void> {
  const { plans, earlierCommits } = await readLog(dirState);
  const last = plans.at(-1);
  const isCurrent = last?.hash === hashOf(text);
  if (currentJob() === undefined && (isCurrent || text === record.text)) return;
  const { commit, earlier } = await findPlanOrigin(dirState.dir, text);
  if (isCurrent && last.commit === commit) return;
  // The edits of commands are not logged, so the record may have a text that the log lacks.
  const replaced = hashOf(record.text ?? text);
  const isKnown = replaced === hashOf(text) || plans.some((entry) => entry.hash === replaced);
  const added = [...(isKnown ? [] : [{ hash: replaced }]), { hash: hashOf(text), ...(commit && { commit }) }];
  await section.write(dirState, {
    plans: [...plans, ...added].slice(-maxEntries),
    earlierCommits: [...new Set([...earlier, ...earlierCommits])].slice(0, maxEntries),
  });
}

/** Counts how often a plan with this text was applied, and then replaced. */
export async function countReplacements(dirState: DirState, text: string): Promise<number> {
  const { plans } = await readLog(dirState);
  const own = hashOf(text);
  return plans.filter((entry, at) => entry.hash === own && (plans[at + 1]?.hash ?? own) !== own).length;
}

/** Whether the plan file in `dir`, which has this text, comes from a commit that is neither applied nor superseded. */
export async function isFromNewCommit(dirState: DirState, dir: string, text: string): Promise<boolean> {
  const { plans, earlierCommits } = await readLog(dirState);
  const { commit } = await findPlanOrigin(dir, text);
  return commit !== undefined && !earlierCommits.includes(commit) && plans.every((entry) => entry.commit !== commit);
}

/** Whether the plan file in `dir`, which has this text, is that of the last applied commit, or of a descendant. */
export async function followsLastCommit(dirState: DirState, dir: string, text: string): Promise<boolean> {
  const last = (await readLog(dirState)).plans.at(-1)?.commit;
  if (last === undefined) return false;
  const { commit, earlier } = await findPlanOrigin(dir, text);
  return commit !== undefined && [commit, ...earlier].includes(last);
}

/** Until access was written to a store, none can have been withdrawn. */
const hasAccessHistory = async (dir: string): Promise<boolean> =>
  ((await ignoreMissing(stat(join(dir, historyFile))))?.size ?? 0) > 0;

/** The caller reports an invalid plan. */
function findGains(recorded: string, text: string): readonly string[] {
  try {
    return findAddedAccess(openPlanText(recorded, appliedPlanFile).plan, openPlanText(text, planFile).plan);
  } catch (error) {
    if (error instanceof WizardError) return [];
    throw error;
  }
}

export interface Supersession {
  /** The fields with which the plan would give access back. Empty only if a later commit has superseded it. */
  readonly gains: readonly string[];
}

/**
 * Returns undefined if the plan may be applied.
 *
 * The plan of a commit is superseded once another plan from a later commit has been applied. Applying it could delete
 * the users who have joined since. A plan that only an uncommitted edit has replaced may be an undo, and so counts as
 * superseded only if it gives access back. `git revert` restores an earlier text in a new commit, and always passes.
 */
export async function findSupersession(
  dirState: DirState,
  record: PlanRecord,
  text: string,
): Promise<Supersession | undefined> {
  if (record.text === undefined || text === record.text) return undefined;
  const { plans, earlierCommits } = await readLog(dirState);
  const own = hashOf(text);
  const same = plans.filter((entry) => entry.hash === own);
  // An apply that has failed or was interrupted can be repeated.
  if (plans.at(-1)?.hash === own || same.length + earlierCommits.length === 0) return undefined;
  const gains = (await hasAccessHistory(dirState.dir)) ? findGains(record.text, text) : [];
  const hasLaterCommit = (plans.findLast(({ commit }) => commit !== undefined)?.hash ?? own) !== own;
  if (gains.length === 0 && !hasLaterCommit) return undefined;
  const { commit } = await findPlanOrigin(dirState.dir, text);
  if (commit === undefined) return same.length > 0 && gains.length > 0 ? { gains } : undefined;
  return earlierCommits.includes(commit) || same.some((entry) => entry.commit === commit) ? { gains } : undefined;
}
