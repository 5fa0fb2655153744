// When a member of a cluster that has a quorum may be restarted. Rollouts and installers both follow this.

import { type Member, quorumSize } from '../plan/plan.js';

/** How many other voters must serve. With one or two, every restart interrupts the service, so waiting does not help. */
export const votersForRestart = (voters: number): number => (voters <= 2 ? 0 : quorumSize(voters));

/**
 * How many peers must be connected. An installer can't list the voters, so it assumes that one of the members that were
 * added later is still a learner.
 */
export function peersForRestart(members: readonly Member[], { name }: Member): number {
  const ifAllVote = votersForRestart(members.length);
  const mayHaveLearner = members.some((other) => other.name !== name && other.joins);
  if (ifAllVote === 0 || !mayHaveLearner) return ifAllVote;
  return Math.max(ifAllVote, votersForRestart(members.length - 1) + 1);
}
