// Executes the phases of a rollout or a recovery. All rolling restarts are implemented here.

import assert from 'node:assert';
import { join } from 'node:path';
import { restoredFolder } from '../../dir/layout.ts';
import { readRestoreRecord } from '../../dir/restore-record.ts';
import { waitOptions } from '../../dir/session.ts';
import { deleteRestoredData, markReplacingData } from '../../dir/staged-data.ts';
import { enforcerOf } from '../../plan/enforcer.ts';
import type { Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { again, poll } from '../../util/poll.ts';
import { withRootClient } from '../client/client.ts';
import { notHealthyError, pollHealth, verifyRestoredRevision } from '../client/health.ts';
import { withAdvancingLog } from '../client/idle-log.ts';
import { promoteLearner, updatePeerUrls } from '../client/membership.ts';
import { lockForCommand, type RestartLock, unlockForCommand } from '../client/restart-lock.ts';
import { dropConnections } from '../client/transport.ts';
import { recordRestoredData } from '../engine/restored-data.ts';
import type { HostStep, MemberFacts, OwnDriver, RolloutDriver, RolloutStep } from '../runtime/driver.ts';
import type { Workspace } from '../workspace.ts';
import { progressText } from './describe.ts';
import { isStaging } from './member-work.ts';
import type { ObservedState, Rollout } from './model.ts';
import { observeCluster } from './observe.ts';
import { abandonDowngrade, cancelDowngrade, checkV2Store, preparations } from './preparation.ts';
import { canRestart, hasQuorum } from './quorum.ts';
import { rollbackError } from './rollback-error.ts';

/** The client is recreated after this time, because the route to members may be known only once they listen. */
const reconnectMs = 3_000;
/** A member that served a moment ago may be in an election. */
const quorumTimeoutMs = 20_000;
const quorumPollMs = 250;

function quorumAtRiskError(name: string, observed: ObservedState): WizardError {
  const down = observed.flatMap((each) => (each.role === 'voter' && !each.isServing ? each.name : [])).join(', ');
  return new WizardError('unhealthy', `${name} was not restarted: without ${down}, the cluster would lose its quorum`, {
    hint: `start ${down}, then run the same command again`,
  });
}

const withHint = (error: WizardError, hint: WizardError['hint']): WizardError =>
  new WizardError(error.code, error.message, { ...error.details, cause: error, hint });

export class RolloutExecutor {
  /** The steps that have been performed, and not rolled back. */
  done: RolloutStep[] = [];
  readonly #workspace: Workspace;
  readonly #driver: RolloutDriver;
  readonly #facts: readonly MemberFacts[];
  /** The plan's members, with the addresses at which they run. */
  readonly #addresses: Map<string, Member>;
  /** The members that are restarted one at a time. */
  readonly #serving: Set<string>;
  readonly #hadQuorum: boolean;
  #hasBegun = false;
  #restartLock: RestartLock | undefined;

  constructor(workspace: Workspace, driver: RolloutDriver, facts: readonly MemberFacts[], observed: ObservedState) {
    this.#workspace = workspace;
    this.#driver = driver;
    this.#facts = facts;
    this.#addresses = new Map(
      [...workspace.plan.members, ...facts.map(({ present }) => present)].map((member) => [member.name, member]),
    );
    this.#serving = new Set(observed.filter(({ isServing }) => isServing).map(({ name }) => name));
    this.#hadQuorum = hasQuorum(observed);
  }

  /**
   * @throws {@link WizardError} `unhealthy`, `host-failed`, `host-unfit`
   * @throws {@link ClusterError}
   */
  async run({ phases }: Rollout): Promise<void> {
    try {
      await this.#runPhases(phases);
    } finally {
      const lock = this.#restartLock;
      if (lock !== undefined) await this.#withClient((client) => unlockForCommand(client, lock));
    }
  }

  async #runPhases(phases: Rollout['phases']): Promise<void> {
    const { signal, report } = this.#workspace;
    for (const phase of phases) {
      signal.throwIfAborted();
      beginWork();
      // A release that fails its test leaves the hosts as they were.
      if (!phase.every(isStaging)) await this.#begin();
      report.progress(progressText(phase));
      await this.#runPhase(phase).finally(dropConnections);
      this.done.push(...phase);
    }
    await this.#begin();
  }

  async #begin(): Promise<void> {
    if (!this.#hasBegun && this.#driver.kind === 'hosts') await this.#driver.begin();
    this.#hasBegun = true;
  }

  #planned(name: string): Member {
    const member = this.#workspace.plan.members.find((each) => each.name === name);
    assert(member, `${name} is not in the plan`);
    return member;
  }

  #withClient<Result>(work: Parameters<typeof withRootClient<Result>>[2]): Promise<Result> {
    const { plan, dirState } = this.#workspace;
    // Members that served come first, so that a host that is down costs no timeout.
    const members = [...this.#addresses.values()].sort(
      (a, b) => Number(this.#serving.has(b.name)) - Number(this.#serving.has(a.name)),
    );
    return withRootClient({ ...plan, members }, dirState, work);
  }

  async #runPhase(phase: readonly RolloutStep[]): Promise<void> {
    const workspace = this.#workspace;
    const names = phase.map(({ member }) => member);
    const members = names.map((name) => this.#planned(name));
    switch (phase[0]?.kind) {
      case 'save-snapshot':
      case 'save-raft-snapshot':
      case 'check-v2-store':
      case 'enable-downgrade':
        return this.#prepare(phase[0], names);
      case 'cancel-downgrade':
        return this.#withClient((client) => abandonDowngrade({ workspace, client, members }));
      case 'update-peer-url':
        await this.#checkQuorum(names);
        return this.#withClient((client) => updatePeerUrls(client, members, waitOptions(workspace)));
      case 'verify':
        return this.#verify(names);
      case 'promote':
        for (const member of members)
          await this.#withClient((client) => promoteLearner(client, member, waitOptions(workspace)));
        // etcd can be promoted seconds before it serves clients.
        return this.#verify(names);
      case 'stop':
        if (phase[0].scope === 'data') await markReplacingData(workspace.dir);
        return this.#driver.perform(phase as readonly HostStep[]);
      case 'replace-data':
        await this.#driver.perform(phase as readonly HostStep[]);
        await recordRestoredData(workspace, join(workspace.dir, restoredFolder, phase[0].member));
        return deleteRestoredData(workspace.dir);
      case 'start':
      case 'force-new-cluster':
      case 'restart':
      case 'take-over':
        if (phase[0].kind === 'restart') await this.#excludeHostJobs();
        if (phase[0].kind === 'restart' || phase[0].kind === 'take-over') await this.#checkQuorum(names);
        for (const member of members) this.#addresses.set(member.name, member);
        return this.#driver
          .perform(phase as readonly HostStep[])
          .catch((error: unknown) => this.#recover(names, error));
      default:
        return this.#driver.perform(phase as readonly HostStep[]);
    }
  }

  #prepare({ kind, version }: Extract<RolloutStep, { version: string }>, names: readonly string[]): Promise<void> {
    const members = [...this.#addresses.values()].filter(({ name }) => names.includes(name));
    const workspace = this.#workspace;
    if (kind !== 'check-v2-store')
      return this.#withClient((client) => preparations[kind]({ workspace, client, members, version }));
    assert(this.#driver.kind !== 'kubeadm', 'a restore changes no version');
    return checkV2Store(workspace, this.#driver, members);
  }

  /** The hosts of etcd restart their members at an end date. */
  async #excludeHostJobs(): Promise<void> {
    const { plan, signal } = this.#workspace;
    if (enforcerOf(plan) !== 'hosts' || !this.#hadQuorum) return;
    this.#restartLock = (await this.#withClient((client) => lockForCommand(client, signal))) ?? this.#restartLock;
  }

  #observe = async (): Promise<ObservedState> =>
    (await observeCluster(this.#workspace, [...this.#addresses.values()], [])).members;

  /** Rechecks the quorum, because another member may have failed while the rollout awaited confirmation. */
  async #checkQuorum([name, ...others]: readonly string[]): Promise<void> {
    if (name === undefined || others.length > 0 || this.#serving.size === 0) return;
    const { signal } = this.#workspace;
    await poll({ intervalMs: quorumPollMs, timeoutMs: quorumTimeoutMs, signal }, async (isLate) => {
      const observed = await this.#observe();
      const isOver = isLate();
      // During an election no member serves, so it is unknown which ones the quorum needs.
      const mayBeElecting = this.#hadQuorum && !hasQuorum(observed) && !isOver;
      if (!mayBeElecting && canRestart(observed, name)) return undefined;
      if (isOver) throw quorumAtRiskError(name, observed);
      return again;
    });
  }

  #waitUntilHealthy(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { plan, dirState } = this.#workspace;
    const members = [...this.#addresses.values()];
    return withAdvancingLog({ ...plan, members }, dirState, () => this.#pollUntilHealthy(names, signal));
  }

  async #pollUntilHealthy(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { dir } = this.#workspace;
    const { startTimeoutMs } = this.#driver;
    const members = [...this.#addresses.values()].filter(({ name }) => names.includes(name));
    const deadline = performance.now() + startTimeoutMs;
    for (;;) {
      const reasons = await this.#withClient((client) =>
        pollHealth(client, members, { timeoutMs: reconnectMs, signal }),
      );
      if (reasons.size === 0) return;
      if (performance.now() > deadline) throw notHealthyError(reasons, dir, startTimeoutMs);
    }
  }

  async #verify(names: readonly string[]): Promise<void> {
    const driver = this.#driver;
    await this.#waitUntilStarted(names).catch((error: unknown) => this.#recover(names, error));
    if (this.done.some(({ kind }) => kind === 'replace-data')) await this.#verifyRestored(names);
    if (driver.kind !== 'kubeadm') await mapConcurrent(names, (name) => driver.confirm(name));
    for (const name of names) this.#serving.add(name);
  }

  /** Waits until the members are healthy, and fails early if one exits. For kubeadm, the kubelet keeps restarting it. */
  async #waitUntilStarted(names: readonly string[]): Promise<void> {
    const driver = this.#driver;
    const ended = new AbortController();
    const signal = AbortSignal.any([this.#workspace.signal, ended.signal]);
    await Promise.race([
      this.#waitUntilHealthy(names, signal),
      ...(driver.kind === 'kubeadm' ? [] : names.map((name) => driver.watchForFailure(name, signal))),
    ]).finally(() => ended.abort());
    if (driver.kind === 'hosts') await mapConcurrent(names, (name) => driver.awaitStarted(name));
  }

  async #verifyRestored(names: readonly string[]): Promise<void> {
    const { dirState, signal } = this.#workspace;
    const revision = (await readRestoreRecord(dirState))?.restoredRevision ?? 0;
    await this.#withClient((client) =>
      verifyRestoredRevision(
        client,
        names.map((name) => this.#planned(name)),
        revision,
        signal,
      ),
    );
  }

  /** Reports why members are unhealthy, and rolls back the release or the settings with which they do not start. */
  async #recover(names: readonly string[], error: unknown): Promise<never> {
    const { signal } = this.#workspace;
    signal.throwIfAborted();
    if (!(error instanceof WizardError)) throw error;
    await this.#cancelOwnDowngrade();
    const driver = this.#driver;
    if (driver.kind === 'kubeadm')
      throw withHint(
        error,
        `on the host, crictl logs shows why etcd fails; then run ${command('deploy --restore')} again`,
      );
    const observed = await this.#observe();
    const badChanges = await this.#findBadChanges(driver, names);
    const misconfigured = names.filter((name) => badChanges.get(name) !== undefined);
    const isServing = (name: string): boolean => observed.some((each) => each.name === name && each.isServing);
    const failed = names.filter((name) => misconfigured.includes(name) || !isServing(name));
    // The errors of local members already name their logs.
    const cause = driver.kind === 'hosts' ? await driver.explain(failed) : undefined;
    const upgraded = failed.filter(
      (name) =>
        badChanges.get(name) === 'release' ||
        this.done.some((step) => step.member === name && step.kind === 'switch-release' && step.canRollBack),
    );
    if (upgraded.length > 0) throw await this.#rollBack(driver, upgraded, 'release', error);
    if (misconfigured.length > 0) throw await this.#rollBack(driver, misconfigured, 'settings', error);
    const isReplaceable = hasQuorum(observed) && failed.length > 0 && error.code === 'unhealthy';
    const hint =
      cause ??
      (isReplaceable
        ? `if its log says that its data is lost, damaged or of another cluster: ${command('member replace', ...failed.slice(0, 1))}`
        : error.hint);
    throw withHint(error, hint);
  }

  async #cancelOwnDowngrade(): Promise<void> {
    if (this.done.some(({ kind }) => kind === 'enable-downgrade')) await this.#withClient(cancelDowngrade);
  }

  async #findBadChanges(
    driver: OwnDriver,
    names: readonly string[],
  ): Promise<ReadonlyMap<string, 'release' | 'settings' | undefined>> {
    // After a recovery or a restore, the earlier settings may not fit the data.
    if (this.done.some(({ kind }) => ['stop', 'archive-data', 'force-new-cluster'].includes(kind))) return new Map();
    return new Map(await mapConcurrent(names, async (name) => [name, await driver.findBadChange(name)] as const));
  }

  async #rollBack(
    driver: OwnDriver,
    names: readonly string[],
    change: 'release' | 'settings',
    cause: WizardError,
  ): Promise<WizardError> {
    // The hosts lack these settings again, which DIR has to record.
    const isUndone = ({ kind, scope, member }: RolloutStep): boolean =>
      kind === 'upload' && scope === 'settings' && names.includes(member);
    this.done = this.done.filter((step) => !isUndone(step));
    const outcome = await mapConcurrent(names, (name) => driver.rollBack(name))
      .then(() => this.#waitUntilHealthy(names, this.#workspace.signal))
      .then(
        () => `rolled back to the previous ${change}; the cluster is healthy`,
        (error: Error) => `the rollback to the previous ${change} failed too: ${error.message}`,
      );
    // The first attempt fails if the cluster needs these members for its quorum.
    await this.#cancelOwnDowngrade();
    // Further lines are the member's log, which has been printed already.
    const [reason] = cause.message.split('\n');
    const summary = `${names.join(', ')} failed with the new ${change}: ${reason}\n${outcome}`;
    return rollbackError(this.#workspace.plan, this.#facts, { members: names, summary }, cause);
  }
}
