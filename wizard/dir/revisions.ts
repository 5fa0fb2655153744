// Recognizes an outdated plan. Every command that edits the plan raises its `revision`, and an edit by hand keeps it. A
// copy from before such a command, as in an older checkout, therefore has a lower number. superseded-plans.ts
// recognizes a copy from before an edit by hand.

import * as z from 'zod';
import { currentUsername } from '#pki';
import { formatFields } from '../plan/differences.ts';
import { excerptOf } from '../plan/edit-excerpt.ts';
import { revisionOf } from '../plan/revision.ts';
import { readYamlValue } from '../plan/yaml-text.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { NextStep } from '../util/errors/hints.ts';
import { escapeInvisible, formatTimestamp } from '../util/format.ts';
import { valueAt } from '../util/input.ts';
import type { PlanRecord } from './applied-plan.ts';
import { copyRecordCommand } from './applied-plan.ts';
import type { DirState } from './dir-state.ts';
import { currentJob } from './job.ts';
import { appliedPlanFile } from './layout.ts';
import { StateSection } from './state.ts';
import { findSupersession } from './superseded-plans.ts';

/** The fields that a command has edited. `pull` repeats the edit in a plan that lacks it. */
const editSchema = z.object({ before: z.unknown(), after: z.unknown() });
export type LoggedEdit = z.infer<typeof editSchema>;

const entrySchema = z.object({
  revision: z.int(),
  by: z.string(),
  at: z.string(),
  changes: z.array(z.string()),
  edit: editSchema.exactOptional(),
});
type Entry = z.infer<typeof entrySchema>;

/** Who made the last revisions, and what they changed. */
const log = new StateSection('planRevisions', z.array(entrySchema));

const maxEntries = 20;
const maxChanges = 5;
const maxEditLength = 16 * 1024;

/** Returns what to log of the edit between two texts, or undefined if that is too large. */
export function toLoggedEdit(base: string, edited: string): LoggedEdit | undefined {
  const [before, after] = [readYamlValue(base), readYamlValue(edited)];
  const edit = { before: excerptOf(before, after), after: excerptOf(after, before) };
  return JSON.stringify(edit).length > maxEditLength ? undefined : edit;
}

/** The caller must hold DIR's lock. */
export function logRevision(
  dirState: DirState,
  revision: number,
  all: readonly string[],
  now: Date,
  edit?: LoggedEdit,
): Promise<void> {
  const more = all.length > maxChanges ? [`and ${all.length - maxChanges} more`] : [];
  const entry = {
    revision,
    by: currentUsername(),
    at: now.toISOString(),
    changes: [...all.slice(0, maxChanges), ...more],
    ...(edit && { edit }),
  };
  return log.update(dirState, (entries = []) => [...entries, entry].slice(-maxEntries));
}

/** Returns the revision that DIR has reached. The log knows it even if the record is lost. */
export const latestRevision = async (dirState: DirState, { text }: PlanRecord): Promise<number> =>
  text === undefined ? ((await log.read(dirState))?.at(-1)?.revision ?? 0) : revisionOf(text);

/** Returns the edits that lead from one revision to a later one, or undefined if the log lacks one of them. */
export async function readLaterEdits(
  dirState: DirState,
  from: number,
  to: number,
): Promise<readonly LoggedEdit[] | undefined> {
  const later = ((await log.read(dirState)) ?? []).filter(({ revision }) => revision > from && revision <= to);
  const edits = later.flatMap(({ edit }) => edit ?? []);
  return edits.length >= to - from ? edits : undefined;
}

const describeEntry = ({ revision, by, at, changes }: Entry): string =>
  escapeInvisible(
    `revision ${revision}, by ${by} at ${formatTimestamp(at)} UTC${changes.length > 0 ? ': ' : ''}${changes.join('; ')}`,
  );

/** A shared DIR is updated with `pull`, whatever is outdated. A job's own DIR is gone when its user reads the hint. */
function updateSteps({ dir }: DirState, recorded: string): readonly NextStep[] {
  const pull = ['pull', '--identity', 'KEY'];
  if (currentJob() !== undefined)
    return [{ text: 'in your checkout, update the plan and then commit it', command: pull }];
  if (valueAt(readYamlValue(recorded), 'admins') !== undefined)
    return [{ text: 'to update the plan, and keep your edits', command: pull }];
  return [
    { text: 'to continue from the applied plan', shell: copyRecordCommand(dir) },
    { text: `to keep this plan, add the changes of ${appliedPlanFile} to it, and then its revision` },
  ];
}

async function findSupersededPlan(
  dirState: DirState,
  record: PlanRecord,
  text: string,
): Promise<WizardError | undefined> {
  const { gains } = (await findSupersession(dirState, record, text)) ?? {};
  if (gains === undefined) return undefined;
  const effect =
    gains.length > 0 ? `give withdrawn access back: ${formatFields(gains)}` : 'undo the edits of later commits';
  const what = `the plan is outdated: a later one was applied\nit would ${effect}`;
  const update = currentJob()
    ? [{ text: 'run the job for the newest commit' }]
    : updateSteps(dirState, record.text ?? '').slice(0, 1);
  const onPurpose = 'to go back on purpose, make a new commit, as git revert does, or add a comment to the plan';
  return new WizardError('plan-refused', what, { fields: ['revision'], hint: [...update, { text: onPurpose }] });
}

/** Returns the error for a plan that predates a command's edit or a withdrawal by hand, or undefined if it is current. */
export async function findOutdatedPlan(
  dirState: DirState,
  record: PlanRecord,
  text: string,
): Promise<WizardError | undefined> {
  const [revision, latest] = [revisionOf(text), await latestRevision(dirState, record)];
  if (revision >= latest) return findSupersededPlan(dirState, record, text);
  const later = ((await log.read(dirState)) ?? []).filter((entry) => entry.revision > revision);
  const what = `the plan is outdated: it has revision ${revision}, and the cluster has revision ${latest}`;
  const lines = later.map((entry) => `\n  ${describeEntry(entry)}`).join('');
  return new WizardError(
    'plan-refused',
    lines === ''
      ? what
      : `${what}\nit would undo the edits that were applied since, and these changes by commands:${lines}`,
    {
      fields: ['revision'],
      hint:
        record.text === undefined
          ? 'use the current plan, and make your edits there'
          : updateSteps(dirState, record.text),
    },
  );
}
