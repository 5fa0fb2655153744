// Decides how to repair a cluster, from what was observed and what the operator chose. Pure.

import {
  findListed,
  type LiveCluster,
  namesOf,
  type ObservedCluster,
  type RecoveryChoices,
  type RecoveryDecision,
  recovery,
  refusal,
} from './model.ts';
import { type Situation, stepsFor } from './steps.ts';
import { planForUnmanaged, planWithQuorum } from './with-quorum.ts';
import { planRestore, planWithoutQuorum } from './without-quorum.ts';

/** The voters that serve the cluster, and that the operator has not given up. */
const keptVoters = ({ members, named }: Situation, cluster: LiveCluster): readonly string[] =>
  namesOf(members.filter((member) => findListed(cluster.members, member)?.isLearner === false)).filter(
    (name) => !named.has(name) && namesOf(cluster.serving).includes(name),
  );

function decide(situation: Situation): RecoveryDecision {
  const { members, clusters, expired, abandoned, onlyNamed } = situation;
  const [cluster, second] = clusters.filter((each) => keptVoters(situation, each).length > 0);
  if (onlyNamed && members.length === 1) return refusal('last-member', namesOf(members));
  if (situation.control === 'none') return planForUnmanaged(situation, cluster);
  if (expired.length > 0) return recovery('expired', expired, stepsFor(members, 'renew-certificates'));

  const strays = clusters.filter(({ serving }) => serving.length === 0).flatMap(({ outsiders }) => outsiders);
  const returned = clusters.flatMap(({ outsiders }) => outsiders).filter((peerUrl) => abandoned.includes(peerUrl));
  if (onlyNamed && (situation.isRestoring || returned.length > 0)) return refusal('needs-recover', []);
  if (returned.length > 0)
    return recovery('returned', returned, [{ kind: 'uninstall-abandoned', members: [], peerUrls: returned }]);
  if (strays.length > 0) return refusal('outsiders', strays);

  if (situation.restores || situation.isRestoring) return planRestore(situation);
  if (cluster === undefined) return planWithoutQuorum(situation);
  if (second !== undefined) return refusal('two-clusters', namesOf(second.serving), namesOf(cluster.serving));
  return planWithQuorum(situation, cluster);
}

/**
 * The repair of the most urgent problem. One problem may hide the next, so the caller observes and plans again after
 * each repair, until the cluster is healthy.
 */
export function planRecovery(observed: ObservedCluster, choices: RecoveryChoices): RecoveryDecision {
  const decision = decide({ ...observed, ...choices });
  const first = stepsFor(
    observed.members.filter(({ name }) => choices.unrecorded.includes(name)),
    'record-addresses',
  );
  if (decision.kind === 'recovery') return { ...decision, steps: [...first, ...decision.steps] };
  return decision.kind === 'healthy' && first.length > 0
    ? recovery('interrupted', choices.unrecorded, first)
    : decision;
}
