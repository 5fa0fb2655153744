// The rules for when a member may be restarted without losing quorum. Rollouts and installers both follow them.

import { type Member, quorumSize } from '../../plan/plan.ts';

/**
 * Returns how many other voters must be serving before one is restarted. It is 0 for a cluster of one or two voters,
 * where every restart interrupts the service and waiting does not help.
 */
export const votersForRestart = (voters: number): number => (voters <= 2 ? 0 : quorumSize(voters));

/**
 * Returns how many peers must be connected before an installer restarts a member. An installer can't list the voters,
 * so it assumes that one of the members that were added later is still a learner.
 */
export function peersForRestart(members: readonly Member[], { name }: Member): number {
  const ifAllVote = votersForRestart(members.length);
  const mayHaveLearner = members.some((other) => other.name !== name && other.joins);
  if (ifAllVote === 0 || !mayHaveLearner) return ifAllVote;
  return Math.max(ifAllVote, votersForRestart(members.length - 1) + 1);
}
