// inspect -> observe -> preflight -> plan -> confirm -> execute

import { hasAdminFiles } from '../../dir/admin-files.ts';
import { withLock } from '../../dir/lock.ts';
import { refuseUnsettledSurvivor } from '../../dir/restore-record.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { beginWork } from '../../util/errors/work.ts';
import type { VersionComparison } from '../engine/version-comparison.ts';
import type { ChangeScope, MemberFacts, MinorChange, RolloutDriver, RolloutRequest } from '../runtime/driver.ts';
import { openRollout } from '../runtime/runtimes.ts';
import { withSshPool } from '../runtime/ssh/ssh-pool.ts';
import type { Workspace } from '../workspace.ts';
import { deferredLines } from './describe.ts';
import { RolloutExecutor } from './executor.ts';
import type { DeferredStep, DesiredState, ObservedState, Rollout } from './model.ts';
import { observeUntilStable, offlineObservation } from './observe.ts';
import { planRollout } from './planner.ts';
import { withPreparations } from './preparation.ts';
import { hasQuorum } from './quorum.ts';
import { mayHaveUnseenQuorum } from './unseen-quorum.ts';
import { cancellationPhases, compareRolloutVersions } from './versions.ts';

export interface PlannedRollout extends Rollout {
  readonly facts: readonly MemberFacts[];
  /** The members before the rollout. If it starts none, they are not asked, and none counts as serving. */
  readonly observed: ObservedState;
  /** The change of etcd's minor version that the phases prepare. */
  readonly minorChange?: MinorChange | undefined;
  /** How the members' versions of etcd differ, if the rollout may change them. */
  readonly versions?: VersionComparison | undefined;
}

export interface RolloutOptions {
  /** Called before anything is changed. Reject to abort. */
  readonly review?: (rollout: PlannedRollout) => Promise<void>;
  /** Stops after `review`. */
  readonly dryRun?: boolean;
  /** By default the runtime's. */
  readonly driver?: RolloutDriver;
}

/**
 * Reconciles the members with DIR, within the requested scopes. A repeated call resumes an interrupted one.
 * @returns the planned rollout; `incompleteRolloutError` reports what is left
 * @throws {@link WizardError} `host-failed`, `host-unfit`, `stale-dir`, `unhealthy`, and what `review` throws
 * @throws {@link ClusterError}
 */
export function rollOut(
  workspace: Workspace,
  request: RolloutRequest,
  options: RolloutOptions = {},
): Promise<PlannedRollout> {
  const run = () => withSshPool(workspace, () => planAndExecute(workspace, request, options));
  return options.dryRun === true ? run() : withLock(workspace.dir, workspace, run);
}

export const startsMember = ({ kind }: { readonly kind: string }): boolean =>
  ['start', 'restart', 'take-over'].includes(kind);

const startsOnOwnData = ({ restore }: RolloutRequest, { phases, facts }: PlannedRollout): boolean =>
  restore !== true &&
  phases
    .flat()
    .some(
      ({ kind, member }) => kind === 'start' && facts.some((each) => each.member.name === member && each.host?.hasData),
    );

const uploadsOf = ({ phases }: Rollout): Rollout['phases'] => phases.filter(([step]) => step?.kind === 'upload');

/**
 * Checks the members that the rollout starts. If it starts them only to load certificates, a refusal is returned instead
 * of thrown, because it must not keep a revocation from the members.
 */
async function preflight(
  driver: RolloutDriver,
  { isDeployment, restart, allowsDowngrade }: RolloutRequest,
  { phases, facts, observed }: PlannedRollout,
  versions: readonly string[],
): Promise<{ readonly refusal?: WizardError; readonly minorChange?: MinorChange | undefined }> {
  const starts = phases.flat().filter(startsMember);
  const isChanged = (name: string): boolean =>
    starts.some((step) => step.member === name && step.scope !== 'certificates');
  const names = facts.flatMap(({ member: { name }, host }) =>
    host !== undefined && (isDeployment === true || isChanged(name)) ? name : [],
  );
  const started = [...new Set(starts.map(({ member }) => member))];
  const joining = observed.filter(({ role }) => role === 'joining').map(({ name }) => name);
  const withQuorum = allowsDowngrade === true && observed.every(({ isServing }) => isServing) ? 'all' : 'upgrades';
  const prepares = hasQuorum(observed) ? withQuorum : 'none';
  try {
    return { minorChange: await driver.preflight({ names, started, joining, versions, prepares }) };
  } catch (error) {
    if (error instanceof WizardError && names.length === 0 && restart === undefined) return { refusal: error };
    throw error;
  }
}

async function planAndExecute(
  workspace: Workspace,
  request: RolloutRequest,
  options: RolloutOptions,
): Promise<PlannedRollout> {
  const { plan } = workspace;
  const { scopes, isDeployment = false } = request;
  const driver = options.driver ?? (await openRollout(workspace, request));
  const facts = await driver.inspect();
  const requested: DesiredState = {
    members: facts.map(({ member, wantedRelease, hasRestoredData = false }) => ({
      name: member.name,
      release: wantedRelease,
      restoresData: hasRestoredData,
      joins: member.joins === true,
    })),
    restart: request.restart,
    startsStopped: request.startsStopped,
    initialCluster: request.initialCluster,
    isFirstDeployment: driver.kind === 'hosts' && (await driver.isFirstDeployment()),
    verifiesAll: isDeployment,
  };
  // Certificates also have to reach the members of a cluster that does not respond.
  const offline = offlineObservation(workspace, facts);
  const needsCluster =
    scopes.has('membership') ||
    scopes.has('version') ||
    planRollout(requested, offline.members, scopes).phases.flat().some(startsMember);
  const addresses = plan.members.map((member) => facts.find((each) => each.member === member)?.present ?? member);
  // A dry run may precede root's first certificate.
  const canAsk = options.dryRun !== true || (await hasAdminFiles(workspace.dir));
  const { members, serving } = needsCluster && canAsk ? await observeUntilStable(workspace, addresses, facts) : offline;
  const versions = await compareRolloutVersions(workspace, request, facts, hasQuorum(members) ? serving : []);
  const desired = {
    ...requested,
    members: requested.members.map((each) => ({
      ...each,
      runsOtherVersion: versions?.restarts.includes(each.name) === true,
    })),
  };
  // Without a quorum, running members are restarted together. That is an outage if they only seem to have none.
  const restarts = planRollout(desired, members, scopes)
    .phases.flat()
    .some(({ kind }) => kind === 'restart');
  const isInDoubt = restarts && canAsk && !hasQuorum(members);
  const mayHaveQuorum = isInDoubt && (await mayHaveUnseenQuorum(workspace, addresses, members));
  const { phases, deferred } = planRollout(desired, members, scopes, mayHaveQuorum);
  const planned = {
    phases: [...phases, ...cancellationPhases(workspace, versions)],
    deferred,
    facts,
    observed: members,
    versions,
  };
  if (startsOnOwnData(request, planned)) await refuseUnsettledSurvivor(workspace.dirState);

  const { refusal, minorChange } = await preflight(
    driver,
    request,
    planned,
    serving.map(({ status }) => status.version),
  );
  const rollout = { ...planned, ...(minorChange && { minorChange, phases: withPreparations(planned, minorChange) }) };
  if (refusal !== undefined && options.dryRun === true) throw refusal;
  await options.review?.(rollout);
  if (options.dryRun === true) return rollout;

  // Even if every step is deferred, DIR changes: it records those restarts as pending.
  if (mayHaveQuorum) beginWork();
  const executor = new RolloutExecutor(workspace, driver, facts, members);
  try {
    await executor.run(refusal === undefined ? rollout : { phases: uploadsOf(rollout), deferred: [] });
  } finally {
    const remaining = [
      ...rollout.phases.flat().filter((step) => !executor.done.includes(step)),
      ...rollout.deferred.map(({ step }) => step),
    ];
    if (driver.kind === 'hosts') await driver.finish(executor.done, remaining);
  }
  if (refusal !== undefined) throw refusal;
  return rollout;
}

/** The deferred steps within the scopes. */
export const blockedSteps = ({ deferred }: Rollout, scopes: ReadonlySet<ChangeScope>): readonly DeferredStep[] =>
  deferred.filter(({ step }) => scopes.has(step.scope));

const unresponsiveHint = [
  'if the members are busy, or a firewall hides their client ports, fix that and run the same command again',
  'to restart them together, which interrupts their clients, stop them first',
].join('; ');

/** How to complete a rollout, beginning with the remedy for the first host that could not be used. */
export function retryHint(failed: readonly MemberFacts[]): string {
  const remedy = failed[0]?.failure?.hint;
  return `${remedy === undefined ? 'once all members are up,' : `${remedy}; then`} run the same command again`;
}

/**
 * @param failed - the hosts that could not be used
 * @returns the error to report; undefined if nothing is left
 */
export function incompleteRolloutError(
  failed: readonly MemberFacts[],
  blocked: readonly DeferredStep[],
  hint: string,
): WizardError | undefined {
  const failures = failed.flatMap(({ failure }) => failure ?? []);
  if (failures.length === 0 && blocked.length === 0) return undefined;
  const lines = [
    ...failures.map(({ message }) => message),
    ...deferredLines(blocked).map((line) => `pending on ${line}`),
  ];
  const names = failed.map(({ member }) => member.name).join(', ');
  const consequence = failures.length === 0 ? [] : [`changes stay pending for ${names}`];
  const isUnresponsive = blocked.some(({ reason }) => reason === 'unresponsive');
  return new WizardError(failures[0]?.code ?? 'unhealthy', [...lines, ...consequence].join('\n'), {
    hint: isUnresponsive ? unresponsiveHint : hint,
  });
}
