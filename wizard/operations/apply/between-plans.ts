// Lists what changes between two versions of a plan, for a review. It needs no DIR, key or cluster. Pure.

import { differencesOf } from '../../plan/differences.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Change } from '../edits/change.ts';
import { compareAdmins, compareUsersAndRoles, listWatchRestart } from './review/access.ts';
import { describeField, type ListedChange, listRaisedRevision } from './review/fields.ts';
import { listAddedMembers, listDepartingMembers, listRestarts } from './review/members.ts';
import { comparePortals } from './review/portal.ts';
import { compareRecipients } from './review/recipients.ts';
import { listRefusals } from './review/refusals.ts';

/**
 * Lists the refused edits, the gains and losses of access, the added members and the restarts. Every edited field that
 * none of these describes is listed with its values, so that a new field of the plan can't go unlisted.
 */
export function listChangesBetween(base: Plan, plan: Plan): readonly Change[] {
  const refusals = listRefusals(base, plan);
  const listed: readonly ListedChange[] = [
    ...refusals,
    ...listRaisedRevision(base, plan),
    ...compareAdmins(base, plan),
    ...compareUsersAndRoles(base, plan),
    ...compareRecipients(base, plan),
    ...comparePortals(base, plan),
    ...listDepartingMembers(base, plan),
    ...listAddedMembers(base, plan),
    // The start files of another engine or run mode can't be compared.
    ...(refusals.some(({ subject }) => subject.startsWith('cluster.')) ? [] : listRestarts(base, plan)),
  ];
  const described = new Set(listed.flatMap(({ fields }) => fields));
  const others = differencesOf(base, plan).filter(({ path }) => !described.has(path));
  return [
    ...listed.map(({ fields, ...change }) => change),
    ...others.map(describeField),
    ...listWatchRestart(base, plan),
  ];
}
