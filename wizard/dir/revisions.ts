// Recognizes an outdated plan. Every command that edits the plan raises its `revision`, and an edit by hand keeps it. A
// copy from before such a command, as in an older checkout, therefore has a lower number. A hash of the text would not
// do, because an edit by hand can reproduce an earlier text on purpose.

import * as z from 'zod';
import { currentUsername } from '#pki';
import { revisionOf } from '../plan/revision.ts';
import { WizardError } from '../util/errors/errors.ts';
import { escapeInvisible, formatTimestamp } from '../util/format.ts';
import type { PlanRecord } from './applied-plan.ts';
import { copyRecordCommand } from './applied-plan.ts';
import type { DirState } from './dir-state.ts';
import { appliedPlanFile } from './layout.ts';
import { StateSection } from './state.ts';

const entrySchema = z.object({ revision: z.int(), by: z.string(), at: z.string(), changes: z.array(z.string()) });
type Entry = z.infer<typeof entrySchema>;

/** Who made the last revisions, and what they changed. */
const log = new StateSection('planRevisions', z.array(entrySchema));

const maxEntries = 20;
const maxChanges = 5;

/** The caller must hold DIR's lock. */
export function logRevision(dirState: DirState, revision: number, all: readonly string[], now: Date): Promise<void> {
  const more = all.length > maxChanges ? [`and ${all.length - maxChanges} more`] : [];
  const entry = {
    revision,
    by: currentUsername(),
    at: now.toISOString(),
    changes: [...all.slice(0, maxChanges), ...more],
  };
  return log.update(dirState, (entries = []) => [...entries, entry].slice(-maxEntries));
}

/** Returns the revision that DIR has reached. The log knows it even if the record is lost. */
export const latestRevision = async (dirState: DirState, { text }: PlanRecord): Promise<number> =>
  text === undefined ? ((await log.read(dirState))?.at(-1)?.revision ?? 0) : revisionOf(text);

const describeEntry = ({ revision, by, at, changes }: Entry): string =>
  escapeInvisible(
    `revision ${revision}, by ${by} at ${formatTimestamp(at)} UTC${changes.length > 0 ? ': ' : ''}${changes.join('; ')}`,
  );

/** Returns the error for a plan whose revision is lower than DIR's, or undefined if the plan is current. */
export async function findOutdatedPlan(
  dirState: DirState,
  record: PlanRecord,
  text: string,
): Promise<WizardError | undefined> {
  const [revision, latest] = [revisionOf(text), await latestRevision(dirState, record)];
  if (revision >= latest) return undefined;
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
          ? `use the current plan; or add the changes that you want to keep to this one, and set revision: ${latest}`
          : [
              { text: 'to continue from the applied plan', shell: copyRecordCommand(dirState.dir) },
              { text: `to keep this plan, add what you need from ${appliedPlanFile}, and set revision: ${latest}` },
            ],
    },
  );
}
