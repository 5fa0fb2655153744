// The phases for the text of the plan: the first of an apply, and its last.

import { readRecord } from '../../../dir/applied-plan.ts';
import { textOf } from '../../../dir/dir-state.ts';
import { appliedPlanFile, planFile } from '../../../dir/layout.ts';
import { beginsCompaction } from '../../../dir/migrations/earlier-history.ts';
import { listPendingFields, readAppliedPlan } from '../../../dir/plan-store.ts';
import { writePlanFile } from '../../../dir/plan-write.ts';
import type { Workspace } from '../../../members/workspace.ts';
import { compactionEffect } from '../../../plan/compaction.ts';
import { formatFields } from '../../../plan/differences.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { automaticChange, type Change } from '../../edits/change.ts';
import { compareRecipients } from '../review/recipients.ts';
import { noChanges, nothing, type Phase } from './phase.ts';

/** Names all pending edits in one change. Some, such as `pki.certDays`, show nowhere else, but change later commands. */
async function describeEditedFields(workspace: Workspace): Promise<Change[]> {
  if (workspace.edited === undefined) return [];
  const { state } = await readRecord(workspace.dirState);
  if (state === 'missing' || state === 'damaged')
    return [automaticChange('plan', 'add', appliedPlanFile, `is ${state}; records the plan once it is applied`)];
  const fields = await listPendingFields(workspace);
  const applied = await readAppliedPlan(workspace.dirState);
  if (applied === undefined || fields.length === 0) return [];
  return [
    automaticChange('plan', 'change', planFile, `has edits of ${formatFields(fields)}`),
    ...compareRecipients(applied, workspace.plan).map(({ fields: _, ...change }) => change),
  ];
}

async function describeCompaction({ plan, dir }: Workspace): Promise<Change[]> {
  return (await beginsCompaction(plan, dir)) ? [automaticChange('plan', 'add', 'compaction', compactionEffect)] : [];
}

/** Saves the edit of `--set` in the plan file. It reaches the record like any other edit, once it is in effect. */
export const edits: Phase = {
  list: async (workspace) => ({
    changes: [...(await describeEditedFields(workspace)), ...(await describeCompaction(workspace))],
  }),
  check: nothing,
  async run({ workspace: { dirState, edited }, request }) {
    const savedText = request.listed?.savedText;
    if (savedText === undefined || edited === undefined) return;
    dirState.planFile.refresh();
    if ((await textOf(dirState.planFile)) !== savedText)
      throw new WizardError('plan-differs', `${planFile} was edited meanwhile`, { hint: 'run the same command again' });
    await writePlanFile(dirState, edited.text);
  },
  records: [],
};

/** Once no field is pending, records the text as it was written, with its comments and its revision. */
export const wholePlan: Phase = {
  list: noChanges,
  check: nothing,
  async run({ workspace, request, unrecorded }, record) {
    if (unrecorded.length > 0) return;
    // `deploy` leaves the fields of the phases that it skips pending. Only a new record has to begin with all.
    if (request.job !== 'deploy' || (await readRecord(workspace.dirState)).state !== 'present') await record();
  },
  records: 'whole-plan',
};
