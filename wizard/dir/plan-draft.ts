// Works out what a command's edit does to the plan file and to the record, and writes nothing.

import { PkiError } from '#pki';
import { isMapping } from '../plan/differences.ts';
import { type Merged, mergeEdits } from '../plan/merge.ts';
import type { Plan } from '../plan/plan.ts';
import { revisionOf, withRevision } from '../plan/revision.ts';
import { withValue } from '../plan/yaml-edit.ts';
import { readYamlValue } from '../plan/yaml-text.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { type PlanRecord, readRecord } from './applied-plan.ts';
import type { DirState } from './dir-state.ts';
import { textOf } from './dir-state.ts';
import { planFile } from './layout.ts';
import { parseDirPlan, parseOwnPlan, readPlanFile } from './plan-store.ts';
import { findOutdatedPlan, latestRevision } from './revisions.ts';
import type { Session } from './session.ts';

/**
 * Returns the changed text of a plan, which is then checked.
 * @throws {@link WizardError} `answer-refused`
 */
export type PlanEdit = (text: string, plan: Plan) => string;

/** Optionally replaces a changed plan's validation error with a clearer one. */
export type Explain = (error: unknown) => unknown;

export const noEdit: PlanEdit = (text) => text;

/**
 * Corrects the merge of a command's edit with pending edits.
 * @returns The corrected plan, and the paths of the fields whose pending edits it has undone.
 */
export type MergeGuard = (plans: Readonly<Record<'base' | 'ours' | 'merged', unknown>>) => {
  readonly value: unknown;
  readonly undone: readonly string[];
};

export interface PlanEditor extends Pick<Session, 'dir' | 'dirState' | 'edited' | 'isUrgent'> {
  readonly guardMerge?: MergeGuard;
}

/** The texts after an edit, each with the new revision. */
interface EditedTexts {
  /** Undefined if only the record changes, which then keeps its revision. */
  readonly revision: number | undefined;
  /** The plan that the command works with. */
  readonly own: string;
  readonly edit: Edit;
  /** Undefined if the plan file can't take the edit. It then keeps its revision, and so becomes outdated. */
  readonly file: string | undefined;
  /** Undefined if DIR has no record. */
  readonly record: string | undefined;
  readonly warning?: string;
}

/** An edit that is checked, but not written. */
export interface PlanDraft {
  readonly before: Plan;
  readonly plan: Plan;
  /** Undefined if the edit changes nothing. */
  readonly texts: EditedTexts | undefined;
}

/** An edit, as the texts before and after it. */
interface Edit {
  readonly base: string;
  readonly ours: string;
}

const mergeInto = (theirs: string, { base, ours }: Edit): Merged =>
  mergeEdits({ base: readYamlValue(base), ours: readYamlValue(ours), theirs: readYamlValue(theirs) });

/** Makes the same edit in another version of the plan. */
const repeatIn = (theirs: string, edit: Edit): string =>
  theirs === edit.base ? edit.ours : withValue(theirs, mergeInto(theirs, edit).value);

const mistakeIn = (dirState: DirState, text: string): Promise<unknown> =>
  parseDirPlan(dirState, text).then(
    () => undefined,
    (error: unknown) => error,
  );

const conflictError = (what: string): WizardError =>
  new WizardError('plan-differs', `this change conflicts with a pending edit of ${what}`, {
    hint: `undo that edit in ${planFile}, or first run ${command('apply')}`,
  });

const isEndDate = (path: string): boolean => /^access\.users\[.+\]\.until\./.test(path);

/**
 * Merges the edit into the plan file. A revision above the record's shows that a command was interrupted between writing
 * the two. If it is repeated with a duration such as `30d`, it has a later date, which replaces the first one.
 */
function mergeIntoFile({ guardMerge }: PlanEditor, record: PlanRecord, written: string, edit: Edit) {
  const { value: merged, conflicts } = mergeInto(written, edit);
  const wasInterrupted = record.text !== undefined && revisionOf(written) > revisionOf(record.text);
  const [base, ours] = [edit.base, edit.ours].map((text) => readYamlValue(text));
  const { value, undone } = guardMerge?.({ base, ours, merged }) ?? { value: merged, undone: [] };
  const left = conflicts.filter((path) => !(wasInterrupted && isEndDate(path)));
  return { value, undone, conflicts: [...new Set([...left, ...undone])] };
}

/**
 * Repeats the edit in the plan file, which may have pending edits, or mistakes elsewhere. A conflict with them is
 * refused, unless the command is urgent.
 */
async function editPlanFile(
  editor: PlanEditor,
  record: PlanRecord,
  written: string,
  edit: Edit,
): Promise<{ readonly text: string; readonly warning?: string }> {
  const { dirState, isUrgent = false } = editor;
  const mistake = written === edit.base ? undefined : await mistakeIn(dirState, await textOf(editor.dirState.planFile));
  if (!isMapping(readYamlValue(written))) throw mistake;
  const outdated = await findOutdatedPlan(dirState, record, written);
  if (outdated !== undefined) throw mistake ?? outdated;
  if (written === edit.base) return { text: edit.ours };
  const { value, conflicts, undone } = mergeIntoFile(editor, record, written, edit);
  if (conflicts.length > 0 && (mistake !== undefined || !isUrgent))
    throw mistake ?? conflictError(conflicts.join(', '));
  const text = withValue(written, value);
  const becomesInvalid = mistake === undefined && (await mistakeIn(dirState, text)) !== undefined;
  if (becomesInvalid && !isUrgent) throw conflictError('the plan, which would become invalid');
  if (conflicts.length === 0 && !becomesInvalid) return { text };
  const what = conflicts.join(', ') || 'the plan';
  const reason = undone.length === 0 ? '' : ', which would have given the access back';
  return {
    text,
    warning: `this change also affects a pending edit of ${what}${reason}; to review that: ${command('plan')}`,
  };
}

/**
 * Without a record, an outdated plan may lack the access that a command revokes, while a newer copy still has it. The
 * revision then has to rise although no text changes.
 */
const isOnlyPlanOutdated = async (dirState: DirState, record: PlanRecord, written: string): Promise<boolean> =>
  record.text === undefined && (await findOutdatedPlan(dirState, record, written)) !== undefined;

/**
 * Applies an edit to the plan that the command works with, and checks the result.
 * @throws {@link WizardError} `answer-refused` or `plan-refused` if the result is invalid, `plan-differs` if the edit
 * conflicts with a pending one, or `plan-refused` if the plan file is unreadable or outdated. An urgent command is
 * refused only for its own result.
 * @throws {@link PkiError} for file system errors
 */
export async function draftPlan(editor: PlanEditor, edit: PlanEdit, explain?: Explain): Promise<PlanDraft> {
  const { dirState, edited, isUrgent = false } = editor;
  const record = await readRecord(dirState);
  const written = (await readPlanFile(dirState, record)) ?? '';
  const base = edited?.text ?? record.text ?? written;
  const { plan: before } = await parseOwnPlan(editor, base);
  const ours = edit(base, before);
  const mayEditNewer = isUrgent && edit !== noEdit && (await isOnlyPlanOutdated(dirState, record, written));
  if (ours === base && !mayEditNewer) return { before, plan: before, texts: undefined };
  if (edited?.isRecord) {
    const texts = { revision: undefined, own: ours, edit: { base, ours }, file: undefined, record: ours };
    return { before, plan: (await parseOwnPlan(editor, ours)).plan, texts };
  }
  const revision = Math.max(await latestRevision(dirState, record), revisionOf(written)) + 1;
  const own = withRevision(ours, revision);
  const { plan } = await parseOwnPlan(editor, own).catch((error: unknown) => Promise.reject(explain?.(error) ?? error));
  const { text, ...remark } = await editPlanFile(editor, record, written, { base, ours }).catch((error: unknown) => {
    if (!isUrgent || !(error instanceof WizardError || error instanceof PkiError)) throw error;
    const warning = `${planFile} lacks this change, and can't be applied until it has it; ${command('plan')} says why`;
    return { text: undefined, warning };
  });
  const raised = (each: string): string => (each === ours ? own : withRevision(each, revision));
  const texts = {
    revision,
    own,
    edit: { base, ours },
    file: text && raised(text),
    record: record.text && raised(repeatIn(record.text, { base, ours })),
    ...remark,
  };
  return { before, plan, texts };
}

/**
 * The plan as `edit` would change it.
 * @throws The errors of `draftPlan`
 */
export const previewPlanEdit = async (editor: PlanEditor, edit: PlanEdit): Promise<Plan> =>
  (await draftPlan(editor, edit)).plan;
