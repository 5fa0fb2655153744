// Decides the steps of a rollout from what is desired and what was observed. Pure.

import type { ChangeScope, MemberFacts, RolloutStep } from '../runtime/driver.ts';
import {
  type Candidate,
  defer,
  packageSteps,
  planMemberWork,
  releaseSteps,
  stepOf,
  upload,
  type Work,
} from './member-work.ts';
import type { DeferredStep, DesiredState, ObservedState, Rollout } from './model.ts';
import { Quorum } from './quorum.ts';

/** The order of phases within the `early` steps of the members' work, and within a `turn`. */
const kindOrder: readonly RolloutStep['kind'][] = [
  'install-packages',
  'stage-release',
  'switch-release',
  'upload',
  'upload-data',
  'stop',
  'replace-data',
  'archive-data',
  'set-new-cluster',
  'update-peer-url',
  'start',
  'restart',
  'take-over',
  'verify',
  'promote',
];

const toPhases = (steps: readonly RolloutStep[]): RolloutStep[][] =>
  kindOrder.map((kind) => steps.filter((step) => step.kind === kind)).filter((phase) => phase.length > 0);

/** The phases that update the files of members that a recovery starts next. */
export function planFileUpdate(members: readonly MemberFacts[], files: 'all' | 'certificates'): Rollout['phases'] {
  const steps = members.flatMap(({ member: { name }, host, wantedRelease: release }) => {
    if (host === undefined) return [];
    if (files === 'certificates')
      return upload(
        { name, host },
        files,
        host.changes.filter(({ scope }) => scope === files),
      );
    const { stage, switchTo } = releaseSteps({ name, host, release }, 'membership');
    return [
      ...packageSteps({ name, host }, 'membership'),
      ...stage,
      ...switchTo,
      ...upload({ name, host }, 'membership', host.changes),
    ];
  });
  return toPhases(steps);
}

/**
 * A restore replaces the data of all members at once, or of none. Until then no member is started: it may have either
 * data.
 */
function planRestore(works: readonly Work[], observed: ObservedState, allowed: ReadonlySet<ChangeScope>): Rollout {
  const kinds = ['upload-data', 'stop', 'replace-data'] as const;
  const restore = works.flatMap(({ member }) => kinds.map((kind) => stepOf(member, 'data', { kind })));
  const early = works.flatMap((work) => work.early);
  const turns = works.flatMap((work) => work.turn);
  const deferred = works.flatMap((work) => work.deferred);
  const isComplete = works.length === observed.length && works.every(({ member }) => member.restoresData);
  if (isComplete && allowed.has('data') && works.every(({ turn }) => turn.length > 0))
    return { phases: [...toPhases(early), ...toPhases(restore), ...toPhases(turns)], deferred };
  const isCertificates = ({ scope }: RolloutStep): boolean => scope === 'certificates';
  const left = [...early.filter((step) => !isCertificates(step)), ...restore, ...turns];
  return {
    phases: toPhases(early.filter(isCertificates)),
    deferred: [...deferred, ...defer(left, isComplete ? 'scope' : 'host')],
  };
}

/**
 * Orders the work: releases are staged on all hosts first, then files are uploaded, then members that do not serve are
 * started together, and then the others are restarted one at a time, the leader last. What the scopes or the quorum do
 * not allow is deferred.
 * @param mayHaveQuorum - Whether a majority may be serving its clients although `observed` shows no quorum. Running
 *   members are then not restarted together.
 */
export function planRollout(
  desired: DesiredState,
  observed: ObservedState,
  allowed: ReadonlySet<ChangeScope>,
  mayHaveQuorum = false,
): Rollout {
  const candidates = desired.members.flatMap((wanted): Candidate[] => {
    const found = observed.find(({ name }) => name === wanted.name);
    return found?.host === undefined ? [] : [{ ...wanted, ...found, host: found.host }];
  });
  const quorum = new Quorum(observed);
  const hadQuorum = quorum.exists;
  // Members marked as joining belonged to a cluster that no longer exists.
  const foundsCluster =
    desired.isFirstDeployment &&
    !hadQuorum &&
    candidates.every(({ host, restoresData }) => !host.hasData && !restoresData);
  // A release has to run on every host before any member switches to it.
  const isComplete = candidates.length === desired.members.length;
  const scopes = isComplete ? allowed : new Set([...allowed].filter((scope) => scope !== 'version'));
  const works = candidates.map((member) => planMemberWork(member, desired, scopes, foundsCluster));
  if (candidates.some(({ restoresData }) => restoresData)) return planRestore(works, observed, allowed);

  const deferred = works
    .flatMap((work) => work.deferred)
    .map(
      (each): DeferredStep =>
        each.step.scope === 'version' && allowed.has('version') ? { ...each, reason: 'host' } : each,
    );
  const phases = toPhases(works.flatMap(({ early }) => early));
  const readdress = (members: readonly Candidate[]): RolloutStep[] =>
    members.map((member) => stepOf(member, 'settings', { kind: 'update-peer-url' }));
  const unreachable = allowed.has('settings')
    ? candidates.filter(({ hasOtherPeerUrl, host }) => hasOtherPeerUrl && !host.isMoved)
    : [];
  if (hadQuorum) phases.push(...toPhases(readdress(unreachable)));

  // Without a quorum no client is disturbed, and only a majority can become healthy. An adopted member is never stopped
  // unchecked.
  const turns = works.filter(({ turn }) => turn.length > 0);
  const together = turns.filter(({ member: { isServing, host } }) =>
    host.isForeign || mayHaveQuorum ? !host.isRunning : !hadQuorum || !isServing,
  );
  const canBeReached = (step: RolloutStep): boolean => hadQuorum || step.kind !== 'update-peer-url';
  phases.push(...toPhases(together.flatMap(({ turn }) => turn).filter(canBeReached)));
  for (const { member } of together) quorum.add(member.name);
  // Once those are healthy, the members that ran without a quorum serve again.
  if (!hadQuorum && together.length > 0) for (const { name, host } of candidates) if (host.isRunning) quorum.add(name);

  const restartInTurn = (queue: readonly Pick<Work, 'member' | 'turn'>[]): void => {
    for (const { member, turn } of queue.toSorted((a, b) => Number(a.member.isLeader) - Number(b.member.isLeader))) {
      if (quorum.canSpare(member.name)) phases.push(...toPhases(turn));
      else deferred.push(...defer(turn, mayHaveQuorum ? 'unresponsive' : 'quorum'));
    }
  };
  const rolling = turns.filter((work) => !together.includes(work));
  restartInTurn(rolling.filter(({ member }) => member.host.isForeign));
  // Until all members are taken over, they also accept the previous peer certificates. A second restart ends that.
  const restartAgain = ({ member }: Work) => ({
    member,
    turn: (['restart', 'verify'] as const).map((kind) => stepOf(member, 'settings', { kind })),
  });
  const last = [
    ...rolling.filter(({ member }) => !member.host.isForeign),
    ...turns.filter(({ member }) => member.host.isForeign).map(restartAgain),
  ];
  if (deferred.some(({ step }) => step.kind === 'take-over'))
    deferred.push(...last.flatMap(({ turn }) => defer(turn, 'quorum')));
  else restartInTurn(last);

  const launched = new Set(phases.flat().flatMap(({ kind, member }) => (kind === 'verify' ? [member] : [])));
  const isUp = ({ name, host }: Candidate): boolean => launched.has(name) || host.isRunning;
  const learners = allowed.has('membership')
    ? candidates.filter((member) => (member.role === 'learner' || member.role === 'joining') && isUp(member))
    : [];
  // Waiting for members that don't respond would only end in a timeout, which hides why they were not restarted.
  const unchanged =
    desired.verifiesAll && !deferred.some(({ reason }) => reason === 'unresponsive')
      ? candidates.filter((member) => !launched.has(member.name) && isUp(member))
      : [];
  phases.push(
    ...toPhases([
      ...unchanged.map((member) => stepOf(member, 'settings', { kind: 'verify' })),
      ...learners.map((member) => stepOf(member, 'membership', { kind: 'promote' })),
    ]),
  );
  return { phases, deferred };
}
