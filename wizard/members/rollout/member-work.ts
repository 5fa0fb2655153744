// Decides the steps that one member needs in a rollout. `planRollout` orders those of all members. Pure.

import type { ChangeScope, FileChange, HostState, RolloutAction, RolloutStep } from '../runtime/driver.ts';
import type { DeferredStep, DesiredMember, DesiredState, ObservedMember } from './model.ts';

/** A member that may be changed, and whose host has responded. */
export type Candidate = DesiredMember & ObservedMember & { readonly host: HostState };

/** The steps of one member, before they are ordered. */
export interface Work {
  readonly member: Candidate;
  /** The steps that do not disturb a running member. */
  readonly early: readonly RolloutStep[];
  /** The steps that start or restart the member, which run as a unit. */
  readonly turn: readonly RolloutStep[];
  readonly deferred: readonly DeferredStep[];
}

export const stepOf = (
  { name }: { readonly name: string },
  scope: ChangeScope,
  action: RolloutAction,
): RolloutStep => ({
  ...action,
  member: name,
  scope,
});

export const defer = (steps: readonly RolloutStep[], reason: DeferredStep['reason']): DeferredStep[] =>
  steps.filter(({ kind }) => kind !== 'verify').map((step) => ({ step, reason }));

const when = <Item>(condition: boolean, item: Item): Item[] => (condition ? [item] : []);

const scopesOf = (changes: readonly FileChange[]): ChangeScope[] => [...new Set(changes.map(({ scope }) => scope))];

/**
 * Files that the member reads only when it starts are recorded on its host, so that an interrupted rollout restarts it.
 */
export function upload(
  member: Pick<Candidate, 'name' | 'host'>,
  scope: ChangeScope,
  changes: readonly FileChange[],
): RolloutStep[] {
  const unread = member.host.isRunning ? changes.filter(({ effect }) => effect === 'restart' || effect === 'turn') : [];
  const action = { kind: 'upload', paths: changes.map(({ path }) => path), restartFor: scopesOf(unread) } as const;
  return when(changes.length > 0, stepOf(member, scope, action));
}

/** Whether a step only readies a host for a release, so that its failure leaves the member as it was. */
export const isStaging = ({ kind }: RolloutStep): boolean => kind === 'install-packages' || kind === 'stage-release';

/** The step that installs the packages which the host lacks. */
export function packageSteps(member: Pick<Candidate, 'name' | 'host'>, scope: ChangeScope): RolloutStep[] {
  const packages = member.host.missingPackages ?? [];
  return when(packages.length > 0, stepOf(member, scope, { kind: 'install-packages', packages }));
}

/** The steps that stage the member's release, and that switch to it. None if it has that release. */
export function releaseSteps(
  member: Pick<Candidate, 'name' | 'host' | 'release'>,
  scope: ChangeScope,
): { readonly stage: RolloutStep[]; readonly switchTo: RolloutStep[] } {
  const { release: to, host } = member;
  if (to === undefined || (to.id === host.release?.id && !host.isUpgrading)) return { stage: [], switchTo: [] };
  const canRollBack = host.isInstalled && !host.isForeign && host.release !== undefined;
  return {
    stage: [stepOf(member, scope, { kind: 'stage-release', to })],
    switchTo: [stepOf(member, scope, { kind: 'switch-release', from: host.release, to, canRollBack })],
  };
}

/** Installs a member that has never run there. All its files and its first release are part of that one change. */
function planInstallation(
  member: Candidate,
  { initialCluster }: DesiredState,
  allowed: ReadonlySet<ChangeScope>,
  foundsCluster: boolean,
): Work {
  const { host, role, joins, restoresData } = member;
  const scope = role === 'joining' ? 'membership' : 'settings';
  const keepsRelease = host.isInstalled && host.release !== undefined && !allowed.has('version');
  const { stage, switchTo } = keepsRelease ? { stage: [], switchTo: [] } : releaseSteps(member, scope);
  const step = (kind: 'archive-data' | 'set-new-cluster' | 'take-over' | 'verify'): RolloutStep =>
    stepOf(member, scope, { kind });
  // An adopted member keeps its release and its files until it is restarted.
  const early = host.isForeign ? stage : [...stage, ...switchTo, ...upload(member, scope, host.changes)];
  const turn = host.isForeign
    ? [...switchTo, step('take-over'), step('verify')]
    : [
        // With the data of the member that it replaces, it could not join.
        ...when(role === 'joining' && host.hasData && !restoresData, step('archive-data')),
        ...when(foundsCluster && joins, step('set-new-cluster')),
        stepOf(member, scope, { kind: 'start', ...(initialCluster !== undefined && { initialCluster }) }),
        step('verify'),
      ];
  if (allowed.has(scope)) return { member, early, turn, deferred: [] };
  return { ...planWaiting(member, allowed), deferred: defer([...early, ...turn], 'scope') };
}

/** A revocation still reaches a member that waits to be started. */
function planWaiting(member: Candidate, allowed: ReadonlySet<ChangeScope>): Work {
  const { isInstalled, changes } = member.host;
  const certificates =
    isInstalled && allowed.has('certificates') ? changes.filter(({ scope }) => scope === 'certificates') : [];
  return { member, early: upload(member, 'certificates', certificates), turn: [], deferred: [] };
}

/** Updates a member that is installed. */
function planUpdate(
  member: Candidate,
  { restart, startsStopped }: DesiredState,
  allowed: ReadonlySet<ChangeScope>,
  foundsCluster: boolean,
): Work {
  const { host, restoresData, joins } = member;
  const isAllowed = ({ scope }: { readonly scope: ChangeScope }): boolean => allowed.has(scope);
  const waitsForTurn = ({ effect }: FileChange): boolean => effect === 'turn' && host.isRunning && !restoresData;
  const uploads = (changes: readonly FileChange[]): RolloutStep[] =>
    scopesOf(changes).flatMap((scope) =>
      upload(
        member,
        scope,
        changes.filter((change) => change.scope === scope),
      ),
    );
  const { stage, switchTo } = releaseSteps(member, 'version');
  // Its next start applies these changes, whatever triggers it.
  const implied = [...host.pendingRestart, ...when<ChangeScope>(host.isUpgrading, 'version')];
  const reasons = [
    ...when<ChangeScope>(restoresData, 'data'),
    ...when<ChangeScope>(host.isMoved || (!host.isRunning && implied.length === 0), 'settings'),
    ...scopesOf(host.changes.filter(({ effect }) => host.isRunning && (effect === 'restart' || effect === 'turn'))),
    ...implied,
    ...when<ChangeScope>(switchTo.length > 0 || member.runsOtherVersion === true, 'version'),
    ...(restart !== undefined && (host.isRunning || startsStopped) ? [restart] : []),
  ];
  const blocker = [...implied, ...when<ChangeScope>(host.isMoved, 'settings')].find((scope) => !allowed.has(scope));
  const reason = blocker === undefined ? reasons.find((scope) => allowed.has(scope)) : undefined;
  const launch = (scope: ChangeScope): RolloutStep =>
    stepOf(member, scope, { kind: host.isRunning && !restoresData ? 'restart' : 'start' });
  const turn =
    reason === undefined
      ? []
      : [
          ...switchTo.filter(isAllowed),
          ...uploads(host.changes.filter(waitsForTurn).filter(isAllowed)),
          ...when(foundsCluster && joins, stepOf(member, reason, { kind: 'set-new-cluster' })),
          ...when(host.isMoved && !restoresData, stepOf(member, 'settings', { kind: 'update-peer-url' })),
          launch(reason),
          stepOf(member, reason, { kind: 'verify' }),
        ];
  const isDone = (change: FileChange): boolean => isAllowed(change) && (reason !== undefined || !waitsForTurn(change));
  const left = [
    ...uploads(host.changes.filter((change) => !isDone(change) && change.effect !== 'optional')),
    ...switchTo.filter((step) => !turn.includes(step)),
    ...[...new Set(reasons)].filter((scope) => reason === undefined || !allowed.has(scope)).map(launch),
  ];
  const early = [
    ...when(
      turn.some(({ kind }) => kind === 'switch-release'),
      stage,
    ).flat(),
    ...uploads(host.changes.filter((change) => isAllowed(change) && !waitsForTurn(change))),
  ];
  return { member, early, turn, deferred: defer(left, 'scope') };
}

export function planMemberWork(
  member: Candidate,
  desired: DesiredState,
  allowed: ReadonlySet<ChangeScope>,
  foundsCluster: boolean,
): Work {
  // Members that the cluster does not list could start a second one.
  if (member.role === 'absent') return planWaiting(member, allowed);
  const work =
    !member.host.isInstalled || member.host.isForeign || member.role === 'joining'
      ? planInstallation(member, desired, allowed, foundsCluster)
      : planUpdate(member, desired, allowed, foundsCluster);
  // Any other step may upload or start a release, but a revocation must not depend on a package manager.
  const first = [...work.early, ...work.turn].find(({ scope }) => scope !== 'certificates');
  return first === undefined ? work : { ...work, early: [...packageSteps(member, first.scope), ...work.early] };
}
