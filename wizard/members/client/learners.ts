// Observes the members that are still joining. A learner serves no watch, no write and no request about users.

import type { Member } from '../../plan/plan.ts';
import { listEntryOf } from './member-match.ts';
import { clusterListOf, hasResponded, type SurveySite, surveyMember, surveyMembers } from './survey.ts';

export interface Learner {
  readonly name: string;
  /** Whether it can serve nothing that lacks a change from before the call. */
  readonly isCurrent: boolean;
}

/**
 * Lists the plan's members that the cluster has as learners. One that has never started is current, because a member
 * serves clients only after it has applied its own announcement, and so all earlier entries.
 * @param asked - The members to ask for the list. The others may be known to be down.
 */
export async function observeLearners(site: SurveySite, asked: readonly Member[]): Promise<readonly Learner[]> {
  const responses = await surveyMembers(site, asked, { list: 'linearizable' });
  const list = clusterListOf(responses) ?? [];
  const committed = Math.max(...responses.filter(hasResponded).map(({ status }) => status.index));
  const learners: Learner[] = [];
  for (const member of site.plan.members) {
    const entry = listEntryOf(list, member);
    if (entry?.learner !== true) continue;
    const response = await surveyMember(site, member);
    const isCurrent = hasResponded(response) ? response.status.appliedIndex >= committed : entry.name === '';
    learners.push({ name: member.name, isCurrent });
  }
  return learners;
}
