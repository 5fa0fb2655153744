// Runs the planner against random clusters: hosts are unreachable, members crash, and commands are interrupted after
// any step.

import assert from 'node:assert';
import type { Rollout } from '../../../../wizard/members/rollout/model.ts';
import { planRollout } from '../../../../wizard/members/rollout/planner.ts';
import {
  type ChangeScope,
  changeScopes,
  type FileChange,
  type RolloutStep,
} from '../../../../wizard/members/runtime/driver.ts';
import { FakeCluster, type FakeMember, newRelease, oldRelease } from './fake-cluster.ts';
import { Random } from './random.ts';

/** What commands ask for: renewal and revocation, apply, membership changes, and a deployment. */
const commandScopes: readonly (readonly ChangeScope[])[] = [
  ['certificates'],
  ['group-roles'],
  ['certificates', 'membership'],
  changeScopes,
];

const files: readonly FileChange[] = [
  { path: 'server.crt', scope: 'certificates', effect: 'live' },
  { path: 'ca.crt', scope: 'certificates', effect: 'restart' },
  { path: 'access.json', scope: 'certificates', effect: 'optional' },
  { path: 'member.env', scope: 'settings', effect: 'turn' },
  { path: 'portal.json', scope: 'settings', effect: 'live' },
  { path: 'group-roles', scope: 'group-roles', effect: 'live' },
  { path: 'member-list', scope: 'membership', effect: 'optional' },
];

type Origin = 'new' | 'adopted' | 'deployed';

function randomMember(name: string, origin: Origin, isJoining: boolean, { chance }: Random): FakeMember {
  const isInstalled = origin === 'deployed' && !isJoining;
  const isForeign = origin === 'adopted';
  const isRunning = (isInstalled || isForeign) && chance(0.85);
  const isMoved = isInstalled && isRunning && chance(0.05);
  return {
    name,
    role: isJoining ? 'joining' : 'voter',
    isReachable: true,
    isInstalled,
    isRunning,
    isForeign,
    isMoved,
    hasOtherPeerUrl: isMoved,
    data: isInstalled || isForeign || (isJoining && chance(0.5)) ? 'old' : 'none',
    hasUploadedData: false,
    changes: files.filter(() => !isInstalled || chance(0.35)),
    unread: new Set(),
    pendingRestart: [],
    release: isInstalled || isForeign ? oldRelease : undefined,
    staged: [],
    isUpgrading: false,
  };
}

function randomCluster(random: Random): FakeCluster {
  const { chance, pick } = random;
  const origin = pick<Origin>(['new', 'adopted', 'deployed', 'deployed', 'deployed', 'deployed']);
  const size = pick([1, 2, 3, 3, 3, 4, 5, 5, 7]);
  const members = Array.from({ length: size }, (_, at) => randomMember(`m${at + 1}`, origin, false, random));
  const isRestoring = origin === 'deployed' && chance(0.1);
  if (origin === 'deployed' && !isRestoring && chance(0.2)) members.push(randomMember('new', origin, true, random));
  return new FakeCluster(members, origin !== 'deployed' || chance(0.5) ? newRelease : oldRelease, isRestoring);
}

const stopsMember = ({ kind }: RolloutStep): boolean => kind === 'restart' || kind === 'take-over' || kind === 'stop';

/** Whatever a step changes on a member that is installed has to be within the command's scopes. */
function checkScope(cluster: FakeCluster, step: RolloutStep, allowed: ReadonlySet<ChangeScope>): void {
  const member = cluster.members.find(({ name }) => name === step.member);
  assert(member !== undefined && allowed.has(step.scope), `${step.kind} is outside of the scopes`);
  if (!member.isInstalled || member.role === 'joining') return;
  const uploaded = step.kind === 'upload' ? member.changes.filter(({ path }) => step.paths.includes(path)) : [];
  const changed: readonly ChangeScope[] = [
    ...uploaded.map(({ scope }) => scope),
    ...(step.kind === 'restart' ? member.unread : []),
    ...(step.kind === 'switch-release' ? ['version' as const] : []),
    ...(step.kind === 'replace-data' || step.kind === 'stop' ? ['data' as const] : []),
  ];
  for (const scope of changed) assert(allowed.has(scope), `${step.kind} changes ${scope}`);
}

/** Where a quorum serves, one member is down at a time, and the others are a majority. */
function checkAvailability(cluster: FakeCluster, phase: readonly RolloutStep[], hadQuorum: boolean): void {
  const running = cluster.members.filter(({ isRunning }) => isRunning).map(({ name }) => name);
  const stopped = running.filter((name) => phase.some((step) => step.member === name && stopsMember(step)));
  if (!hadQuorum || cluster.isRestoring || stopped.length === 0) return;
  assert(stopped.length === 1, 'several members that serve are restarted at once');
  assert(cluster.voters.length <= 2 || cluster.hasQuorum(stopped), 'a restart costs the quorum');
}

function checkOrder(cluster: FakeCluster, { phases }: Rollout, leader: string | undefined): void {
  const steps = phases.flat();
  for (const phase of phases)
    assert(
      new Set(phase.map(({ member }) => member)).size === phase.length || isUpload(phase),
      'a member has two steps at once',
    );
  const firstSwitch = steps.findIndex(({ kind }) => kind === 'switch-release');
  const lastTest = steps.findLastIndex(({ kind }) => kind === 'stage-release');
  assert(firstSwitch === -1 || lastTest < firstSwitch, 'a member switches before all hosts have tested the release');
  const restarted = steps.filter(({ kind }) => kind === 'restart').map(({ member }) => member);
  if (leader !== undefined && restarted.includes(leader) && !cluster.isRestoring)
    assert(restarted.at(-1) === leader, 'the leader is not restarted last');
}

const isUpload = (phase: readonly RolloutStep[]): boolean => phase.every(({ kind }) => kind === 'upload');

/**
 * Runs one command.
 * @param limit - the number of steps after which it is killed
 * @returns whether it ran to its end
 */
function runCommand(
  cluster: FakeCluster,
  scopes: readonly ChangeScope[],
  random: Random,
  limit: number,
  restart?: ChangeScope,
) {
  const allowed = new Set(scopes);
  const observed = cluster.observe(random.pick);
  const rollout = planRollout(cluster.desired(restart), observed, allowed);
  const hadQuorum = cluster.hasQuorum();
  checkOrder(cluster, rollout, observed.find(({ isLeader }) => isLeader)?.name);
  let count = 0;
  for (const phase of rollout.phases) {
    checkAvailability(cluster, phase, hadQuorum);
    // The steps of a phase run concurrently, so any of them may be the last.
    for (const step of random.chance(0.5) ? phase : phase.toReversed()) {
      // The executor fails when it waits for a member of a cluster without a quorum.
      if (count++ === limit || (needsQuorum(step) && !cluster.hasQuorum())) return { rollout, isComplete: false };
      checkScope(cluster, step, allowed);
      cluster.perform(step);
    }
  }
  return { rollout, isComplete: true };
}

const needsQuorum = ({ kind }: RolloutStep): boolean => kind === 'verify' || kind === 'promote';

/** Revocations and renewals reach every installed member whose host answers, whatever else is wrong. */
function checkDelivery(cluster: FakeCluster): void {
  for (const { name, isReachable, isInstalled, changes } of cluster.members)
    if (isReachable && isInstalled)
      assert(!changes.some(({ scope }) => scope === 'certificates'), `certificates have not reached ${name}`);
}

/** What is left must be listed as deferred. */
function checkReport(cluster: FakeCluster, { deferred }: Rollout): void {
  for (const member of cluster.members.filter(({ isReachable }) => isReachable)) {
    const isBehind = member.changes.some(({ effect }) => effect !== 'optional') || member.unread.size > 0;
    if (isBehind || !member.isRunning)
      assert(
        deferred.some(({ step }) => step.member === member.name),
        `${member.name} is behind, and not listed as pending`,
      );
  }
}

function checkConverged(cluster: FakeCluster): void {
  for (const { isRunning, role, changes, unread, release, isMoved, hasOtherPeerUrl } of cluster.members) {
    assert(isRunning && role === 'voter', 'a member does not serve after a deployment');
    assert(changes.length === 0 && unread.size === 0, 'a member lacks a change after a deployment');
    assert(release === cluster.wantedRelease, 'a member has another release after a deployment');
    assert(!isMoved && !hasOtherPeerUrl, 'a member has another address after a deployment');
  }
  assert(!cluster.isRestoring, 'the restored data is not in use');
}

/**
 * Runs some commands with faults, and then deployments without any, which have to reach the desired state.
 * That is at least three rollouts.
 * @returns the steps that were planned
 * @throws AssertionError
 */
export function simulate(seed: number): readonly RolloutStep[] {
  const random = new Random(seed);
  const { chance, pick } = random;
  const cluster = randomCluster(random);
  const planned: RolloutStep[] = [];
  for (let round = pick([1, 2, 3, 4]); round > 0; round--) {
    for (const member of cluster.members) {
      member.isReachable = chance(0.88);
      if (chance(0.05)) Object.assign(member, { isRunning: false, isMoved: false, unread: new Set() });
    }
    const scopes = pick(commandScopes);
    const limit = chance(0.5) ? Math.floor(random.next() * 25) : Number.POSITIVE_INFINITY;
    const { rollout, isComplete } = runCommand(cluster, scopes, random, limit, chance(0.1) ? pick(scopes) : undefined);
    planned.push(...rollout.phases.flat());
    if (!isComplete) continue;
    if (scopes.includes('certificates')) checkDelivery(cluster);
    checkReport(cluster, rollout);
  }
  for (const member of cluster.members) member.isReachable = true;
  const deploy = () => runCommand(cluster, changeScopes, random, Number.POSITIVE_INFINITY).rollout;
  planned.push(...deploy().phases.flat());
  // Peer URLs can be updated only once a quorum serves again.
  if (cluster.members.some(({ hasOtherPeerUrl }) => hasOtherPeerUrl)) deploy();
  checkConverged(cluster);
  const { phases, deferred } = deploy();
  assert(phases.length + deferred.length === 0, 'a repeated deployment is not empty');
  return planned;
}
