// Updates the record as the pending edits take effect.

import { describeEdits } from '../plan/differences.ts';
import { revisionOf } from '../plan/revision.ts';
import type { FieldPath } from '../plan/selected-fields.ts';
import { withFieldsFrom } from '../plan/selected-fields.ts';
import { WizardError } from '../util/errors/errors.ts';
import { readRecord, writeRecord } from './applied-plan.ts';
import { textOf } from './dir-state.ts';
import { withLock } from './lock.ts';
import { parseDirPlan } from './plan-store.ts';
import { latestRevision, logRevision } from './revisions.ts';
import type { Session } from './session.ts';
import { logAppliedPlan } from './superseded-plans.ts';

/**
 * Makes a text the record, unless it is invalid, as a part of the pending edits may be. A raised revision is logged.
 * @returns Whether the record has this text now.
 */
export function replaceRecord(
  { dir, dirState, now, edited }: Pick<Session, 'dir' | 'dirState' | 'now' | 'edited'>,
  text: string,
): Promise<boolean> {
  return withLock(dir, {}, async () => {
    const record = await readRecord(dirState);
    if (edited !== undefined) await logAppliedPlan(dirState, record, await textOf(dirState.planFile));
    if (text === record.text) return true;
    const parsed = await parseDirPlan(dirState, text).catch((error: unknown) => {
      if (!(error instanceof WizardError)) throw error;
    });
    if (parsed === undefined) return false;
    const isRaised = revisionOf(text) > (await latestRevision(dirState, record));
    // The old text may have a mistake that is tolerated only while it is the record.
    const before = isRaised && record.text && (await parseDirPlan(dirState, record.text)).plan;
    await writeRecord(dirState, text);
    if (!isRaised) return true;
    await logRevision(dirState, revisionOf(text), before ? describeEdits(before, parsed.plan) : [], now());
    return true;
  });
}

/**
 * Records that the session's pending edits have taken effect. Does nothing for a session that works with the record.
 * @param fields - Limits that to these fields. A part can only be added to an existing record.
 * @returns False if nothing could be recorded.
 */
export async function recordApplied(session: Session, fields?: readonly FieldPath[]): Promise<boolean> {
  const { dirState, edited } = session;
  if (edited === undefined) return true;
  if (fields === undefined) return replaceRecord(session, edited.text);
  const { text } = await readRecord(dirState);
  return text !== undefined && replaceRecord(session, withFieldsFrom(edited.text, text, fields));
}

/** Records one effect of an apply as soon as it has happened, such as the removal of a user. */
export async function amendRecord(session: Session, edit: (text: string) => string): Promise<void> {
  const { text } = await readRecord(session.dirState);
  if (session.edited !== undefined && text !== undefined) await replaceRecord(session, edit(text));
}
