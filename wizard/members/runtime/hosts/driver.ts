import assert from 'node:assert';
import { setTimeout as delay } from 'node:timers/promises';
import { adoptedMembers, recordAdoptedMembers } from '../../../dir/adoption.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { engineFor } from '../../engine/engines.ts';
import type {
  HostRollout,
  HostStep,
  MemberDataAccess,
  MemberFacts,
  MinorChange,
  PreflightContext,
  RolloutRequest,
  RolloutStep,
} from '../driver.ts';
import { formatLogLines, hostRemedy, suggestsForeignData } from '../log-patterns.ts';
import { asHostError, unusableHostsError } from '../ssh/connect.ts';
import { checkStarts, requireStartable, type StartVerdict } from '../start-preflight.ts';
import { allowTunnels } from './allow-tunnels.ts';
import { rejectConflicts } from './conflicts.ts';
import { deployedInstanceSuffix, deployedMembers, type HostOutcome, isDeployed, recordDeployed } from './deployed.ts';
import { type HostFacts, type HostProbe, parseHostFacts } from './facts.ts';
import type { Host, HostContext } from './host.ts';
import { checkHost, hostWarnings, lacksAddress, startFactsOf } from './host-checks.ts';
import { type DeployTarget, inspectHosts } from './inspection.ts';
import { downloadData, inspectHostData, readExitReason } from './member-data.ts';
import { refuseFlawedEtcdOnHosts } from './new-cluster.ts';
import { checkNetwork, inspectRestoredData, missingDataError, probeHost, throwFindings } from './preflight.ts';
import { recordChosenReleases, recordVersions } from './programs.ts';
import { publishGeneration } from './publish.ts';
import { describeReleaseChanges, type ReleaseChange } from './release-changes.ts';
import { performSteps } from './steps.ts';
import { checkTakeOver } from './take-over.ts';

const maxCrashes = 3;
const crashPollMs = 2000;

/**
 * Reads the state of the member's process. An SSH failure gives empty facts, because it does not mean that the member
 * is unhealthy.
 */
const readProcessFacts = async (host: Host): Promise<HostFacts> =>
  parseHostFacts(await host.run('process').catch(() => ''));

const starts = ({ kind }: RolloutStep): boolean =>
  ['start', 'restart', 'take-over', 'force-new-cluster'].includes(kind);

/** Changes members on hosts, over SSH. */
export class HostDriver implements HostRollout {
  readonly kind = 'hosts';
  readonly startTimeoutMs: number;
  readonly data: MemberDataAccess;
  readonly #context: HostContext;
  readonly #request: RolloutRequest;
  readonly #probes = new Map<string, HostProbe>();
  readonly #started = new Set<string>();
  #targets: readonly DeployTarget[] = [];

  constructor(context: HostContext, request: RolloutRequest) {
    this.#context = context;
    this.#request = request;
    this.startTimeoutMs = context.layout.startTimeoutMs;
    this.data = {
      // Static pods can't do this. The kubelet would keep the flag, and each later restart would remove the other
      // members.
      canForceNewCluster: context.layout.script === 'systemd',
      inspect: (name) => inspectHostData(context, this.#target(name)),
      copy: (name, folder) => downloadData(this.#target(name).host, folder),
    };
  }

  #target(name: string): DeployTarget {
    const target = this.#targets.find(({ member }) => member.name === name);
    assert(target, `${name} was not inspected`);
    return target;
  }

  async inspect(): Promise<readonly MemberFacts[]> {
    const { plan, dirState, layout } = this.#context;
    await this.#refuseOtherInstance();
    const { targets, failures } = await inspectHosts(this.#context, this.#request);
    this.#targets = targets;
    const { isDeployment, replaceCa, restore } = this.#request;
    const needsAll = replaceCa === true || restore === true || !(await isDeployed(dirState)) || targets.length === 0;
    if (isDeployment === true && needsAll && failures.size > 0) throw unusableHostsError([...failures.values()]);
    allowTunnels({ ...plan, members: [...plan.members, ...targets.map(({ present }) => present)] }, dirState);
    const probes = this.#probes;
    const reached = targets.map(({ member, present, state, release, hasRestoredData, host, facts }) => ({
      member,
      present,
      host: state,
      wantedRelease: release,
      hasRestoredData,
      rejectsClient:
        replaceCa === true &&
        !engineFor(plan).reloadsCa &&
        state.changes.some(({ path }) => path === `${layout.etc}/ca.crt`),
      destination: host.connection.destination,
      get measurements() {
        const { freeBytes, syncMs, aheadMs } = probes.get(member.name) ?? {};
        return { architecture: facts.architecture, freeBytes, syncMs, clockAheadMs: aheadMs };
      },
    }));
    const others = [...failures].map(([{ member, connection }, failure]) => ({
      member,
      present: member,
      host: undefined,
      failure,
      destination: connection.destination,
    }));
    const all: readonly MemberFacts[] = [...reached, ...others];
    return this.#request.members.flatMap((member) => all.filter((each) => each.member === member));
  }

  async #refuseOtherInstance(): Promise<void> {
    const { dirState, layout } = this.#context;
    const suffix = (await deployedInstanceSuffix(dirState)) ?? layout.suffix;
    if (suffix === layout.suffix) return;
    const what = `the cluster was deployed ${suffix === '' ? 'without an instance' : `with instance: ${suffix.slice(1)}`}`;
    const hint = `set instance in the plan as it was; to change it: ${command('snapshot save')}, ${command('deploy --remove')}, then edit the plan and restore the snapshot`;
    throw new WizardError('host-unfit', what, { hint });
  }

  async isFirstDeployment(): Promise<boolean> {
    return !(await isDeployed(this.#context.dirState));
  }

  async preflight(context: PreflightContext): Promise<MinorChange | undefined> {
    const { names, joining, versions } = context;
    const { plan, dir, dirState, layout, report } = this.#context;
    const targets = names.map((name) => this.#target(name));
    const arriving = targets
      .filter(({ state }) => !state.isForeign && (!state.isRunning || state.isMoved))
      .map(({ member }) => member.name);
    const verdict = await this.#checkStarts(context);
    const isFirstDeployment = await this.isFirstDeployment();
    const [checks, ofNetwork] = await Promise.all([
      mapConcurrent(targets, async ({ host, member, facts, release, toolsRelease: tools, state, hasRestoredData }) => {
        const probe = await probeHost(host);
        this.#probes.set(member.name, probe);
        const restored = hasRestoredData ? await inspectRestoredData(plan, dir, member) : undefined;
        const isAdopted = state.isForeign;
        return {
          plan,
          layout,
          member,
          facts,
          probe,
          release,
          tools,
          restored,
          isAdopted,
          isFirstDeployment: isFirstDeployment && !isAdopted,
          versions,
          prepared: verdict.change,
        };
      }),
      checkNetwork(this.#targets, arriving),
    ]);
    const installations = targets.map(({ member, facts }) => ({ member, installation: facts.installation }));
    // Check conflicts first: another cluster on the host would explain port and data errors.
    await rejectConflicts(installations, { plan, dir, dirState, replaceCa: this.#request.replaceCa === true });
    // If a host lacks its address, omit the network failures, which are only a consequence.
    const isExplained = checks.some(lacksAddress);
    throwFindings([
      ...checks.flatMap((check) => checkHost(check).map((finding) => ({ ...finding, member: check.member.name }))),
      ...(isExplained ? [] : ofNetwork),
    ]);
    requireStartable(this.#context, verdict);
    const keepsData = this.#targets.some(
      ({ state, hasRestoredData }) => state.isForeign || (state.hasData && !hasRestoredData),
    );
    if (!keepsData && isFirstDeployment) await refuseFlawedEtcdOnHosts(this.#context, targets);
    for (const warning of new Set(checks.flatMap(hostWarnings))) report.warnOnce(warning);
    const deployed = await deployedMembers(dirState);
    // Members that are being taken over are exempt, because their data is still in its old folder.
    const lost = targets.filter(
      ({ member: { name }, facts, state, hasRestoredData }) =>
        (deployed.has(name) || (facts.wasStarted && !state.isForeign)) &&
        !state.hasData &&
        !hasRestoredData &&
        !joining.includes(name),
    );
    if (lost.length > 0)
      throw missingDataError(
        plan,
        layout,
        lost.map(({ member }) => member),
      );
    if (this.#request.isDeployment === true) await checkTakeOver(this.#context, this.#targets);
    return verdict.change;
  }

  async hasV2Keys(name: string): Promise<boolean> {
    const target = this.#targets.find(({ member }) => member.name === name);
    return target !== undefined && (await target.host.run('v2_keys')) !== '';
  }

  async #checkStarts({ names: changed, started, prepares }: PreflightContext): Promise<StartVerdict> {
    const { plan, layout } = this.#context;
    const starts = await mapConcurrent(started, async (name) => {
      const { host, member, facts, release, state, hasRestoredData: isRestored } = this.#target(name);
      const getsPlan = changed.includes(name);
      const input = { plan, layout, member, facts, release, isAdopted: state.isForeign, getsPlan, isRestored };
      const reason = state.hasData ? await readExitReason(host, facts) : undefined;
      return { ...startFactsOf(input), stored: reason?.dataVersion };
    });
    const running = plan.members.flatMap((member) => {
      const target = this.#targets.find((each) => each.member.name === member.name);
      if (target !== undefined) return target.state.isRunning ? target.present : [];
      // A requested member without a target has an unreachable host.
      return this.#request.members.some(({ name }) => name === member.name) ? [] : member;
    });
    return checkStarts(this.#context, starts, running, prepares);
  }

  async begin(): Promise<void> {
    const { dirState, isUrgent } = this.#context;
    await recordChosenReleases(
      dirState,
      this.#targets.flatMap(({ programs }) => programs),
    );
    const hosts = this.#targets
      .filter(({ member, state }) => state.isInstalled || this.#probes.has(member.name))
      .map(({ host, facts }) => ({ host, installation: facts.installation }));
    const needsCopy = this.#request.isDeployment === true && isUrgent !== true;
    const [failure] = await publishGeneration(this.#context, hosts, { needsCopy });
    if (failure !== undefined) throw failure;
  }

  perform(steps: readonly HostStep[]): Promise<void> {
    for (const step of steps) if (starts(step)) this.#started.add(step.member);
    return performSteps(
      this.#context,
      steps.map((step) => ({ step, target: this.#target(step.member) })),
    );
  }

  async watchForFailure(name: string, signal: AbortSignal): Promise<never> {
    const { host, facts } = this.#target(name);
    const before = this.#started.has(name) ? 0 : facts.crashes;
    for (;;) {
      await delay(crashPollMs, undefined, { signal });
      const { crashes, hasFailed } = await readProcessFacts(host);
      const hint = 'the lines above show why';
      if (hasFailed) throw new WizardError('unhealthy', `${name} has exited`, { hint });
      if (crashes - before >= maxCrashes)
        throw new WizardError('unhealthy', `${name} exited ${crashes - before} times`, { hint });
    }
  }

  async awaitStarted(name: string): Promise<void> {
    if (this.#started.has(name)) await this.#target(name).host.run('await_started');
  }

  async findBadChange(name: string): Promise<'settings' | undefined> {
    if (!this.#started.has(name)) return undefined;
    const result = await this.#target(name).host.run('has_bad_settings').catch(asHostError);
    return result instanceof WizardError ? undefined : 'settings';
  }

  async confirm(name: string): Promise<void> {
    const { host, facts } = this.#target(name);
    // Also confirm a member that an earlier, interrupted deployment started.
    if (this.#started.has(name) || !facts.wasStarted || facts.isUnconfirmed) await host.run('confirm');
  }

  async rollBack(name: string): Promise<void> {
    await this.#target(name).host.run('roll_back');
  }

  async explain(names: readonly string[]): Promise<string | undefined> {
    const { report } = this.#context;
    let hint: string | undefined;
    for (const name of names) {
      const { host } = this.#target(name);
      const log = await describeLog(host);
      const reason = await readExitReason(host, await readProcessFacts(host)).catch(() => undefined);
      report.say(reason === undefined ? `the log of ${name} ${log}` : `${name} exited with: ${reason.text}`);
      const remedy = reason && hostRemedy(reason);
      hint ??= remedy && `on the host of ${name}, ${remedy}; then run the same command again`;
      if (names.length === 1 && this.#context.plan.members.length > 1 && suggestsForeignData(log))
        hint ??= `${name} has the data of another cluster than its peers, as after a restore on one host only; to discard it: ${command('recover --replace', name)}`;
    }
    const inspectAgain = async () =>
      checkNetwork(
        await mapConcurrent(this.#targets, async ({ host }) => ({ host, facts: await host.inspect() })),
        names,
      );
    const findings = await inspectAgain().catch(asHostError);
    if (findings instanceof WizardError) return hint;
    for (const { member, what } of findings) report.say(`${member}: ${what}`);
    return hint ?? findings[0]?.hint;
  }

  async finish(done: readonly RolloutStep[], remaining: readonly RolloutStep[]): Promise<void> {
    const { dirState } = this.#context;
    const outcomes = this.#targets.flatMap(({ member, state }): HostOutcome[] => {
      const [own, left] = [done, remaining].map((steps) => steps.filter((step) => step.member === member.name));
      // A member counts as deployed once it has had data.
      const hasHadData =
        own?.some(({ kind }) => kind === 'verify') || (state.isInstalled && state.hasData && !state.isForeign);
      if (!hasHadData) return [];
      const pending = (left ?? []).flatMap(({ kind, scope }): HostOutcome['pending'] => {
        if (scope === 'certificates') return kind === 'upload' || kind === 'restart' ? ['certificates'] : [];
        return scope !== 'version' && (kind === 'upload' || kind === 'restart') ? ['settings'] : [];
      });
      const switched = own?.find((step) => step.kind === 'switch-release');
      const isConfirmed = switched !== undefined && own?.some(({ kind }) => kind === 'verify');
      return [{ member, pending, release: (isConfirmed ? switched.to : state.release)?.version }];
    });
    await recordDeployed(this.#context, outcomes);
    for (const line of describeReleaseChanges(this.#targets.flatMap((target) => this.#releaseChanges(target, done))))
      this.#context.report.done(line);
    if (remaining.length > 0) return;
    await recordVersions(
      dirState,
      this.#targets.flatMap(({ programs }) => programs),
    );
    if (this.#request.isDeployment === true && (await adoptedMembers(dirState))?.size)
      await recordAdoptedMembers(dirState, []);
    await this.#reportRestarts(done);
  }

  /** Lists the releases that these steps have replaced on a host. A member's counts once the member was healthy. */
  #releaseChanges({ member: { name: member }, facts, toolsRelease }: DeployTarget, done: readonly RolloutStep[]) {
    const { plan, layout } = this.#context;
    const own = done.filter((step) => step.member === member);
    return own.flatMap((step): ReleaseChange[] => {
      if (step.kind === 'upload' && step.paths.includes(layout.toolsLink) && facts.installedTools && toolsRelease)
        return [{ member, product: 'Quorate (portal and upkeep)', from: facts.installedTools, to: toolsRelease }];
      if (step.kind !== 'switch-release' || !step.canRollBack || step.from === undefined) return [];
      const product = plan.cluster.engine === 'etcd' ? 'etcd' : 'Quorate';
      const change = { member, product, from: facts.installedRelease ?? step.from, to: step.to };
      return own.some(({ kind }) => kind === 'verify') ? [change] : [];
    });
  }

  /**
   * Warns of members that restarted unexpectedly. systemd and the kubelet restart a member that crashes, so it would
   * otherwise look healthy.
   */
  async #reportRestarts(done: readonly RolloutStep[]): Promise<void> {
    const changed = new Set(done.map(({ member }) => member));
    const kept = this.#targets.filter(
      ({ member: { name }, state }) => state.isRunning && changed.has(name) && !this.#started.has(name),
    );
    await mapConcurrent(kept, async ({ member, host, facts }) => {
      if (parseHostFacts(await host.run('process')).invocation === facts.invocation) return;
      const log = await describeLog(host);
      this.#context.report.warn(`${member.name} restarted unexpectedly during the deployment; its log ${log}`);
    });
  }
}

/** Returns text that completes the sentence "its log …": the last lines of the log, or why it can't be read. */
async function describeLog(host: Host): Promise<string> {
  try {
    const lines = (await host.run('log')).trimEnd().split('\n');
    return `ends with:\n${formatLogLines(lines)}`;
  } catch (error) {
    return `can't be read: ${(error as Error).message.replace(`${host.member.name}: `, '')}`;
  }
}
