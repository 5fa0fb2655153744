// Observes the members that are still joining. A learner serves no watch, no write and no request about users.

import type { Member } from '../../plan/plan.ts';
import { matchMembers } from './member-match.ts';
import { clusterListOf, hasResponded, type SurveySite, surveyMember, surveyMembers } from './survey.ts';

export interface Learner {
  /** Its name in the plan, or else its peer URL. */
  readonly name: string;
  /** Whether it can serve nothing that lacks a change from before the call. */
  readonly isCurrent: boolean;
}

/**
 * Lists the plan's learners, and the other members that have never started. Those are current, because a member
 * serves clients only after it has applied its own announcement, and so all earlier entries.
 * @param asked - The members to ask for the list. The others may be known to be down.
 */
export async function observeLearners(site: SurveySite, asked: readonly Member[]): Promise<readonly Learner[]> {
  const responses = await surveyMembers(site, asked, { list: 'linearizable' });
  const list = clusterListOf(responses) ?? [];
  const committed = Math.max(...responses.filter(hasResponded).map(({ status }) => status.index));
  const { entries, unplanned } = matchMembers(site.plan.members, list);
  const learners = unplanned
    .filter(({ name }) => name === '')
    .map(({ peerUrls }): Learner => ({ name: peerUrls.join(), isCurrent: true }));
  for (const member of site.plan.members) {
    const entry = entries.get(member.name);
    if (entry?.learner !== true) continue;
    const response = await surveyMember(site, member);
    const isCurrent = hasResponded(response) ? response.status.appliedIndex >= committed : entry.name === '';
    learners.push({ name: member.name, isCurrent });
  }
  return learners;
}
