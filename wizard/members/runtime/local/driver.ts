import assert from 'node:assert';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import type { Variables } from '#templates';
import {
  forgetRestart,
  readMemberPid,
  requireLocalPids,
  restartRecord,
  usesOldDirPath,
} from '../../../dir/pid-files.ts';
import type { Session } from '../../../dir/session.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import type {
  ChangeScope,
  HostStep,
  LocalRollout,
  MemberDataAccess,
  MemberFacts,
  MinorChange,
  PreflightContext,
  RolloutRequest,
} from '../driver.ts';
import { requirePeerDomainApplied } from '../peer-domain.ts';
import { checkPorts } from '../ports.ts';
import { checkNewPorts, hasDifferentAddress } from './addresses.ts';
import { DataFolder } from './data-folder.ts';
import { prepareFirstStart } from './first-start.ts';
import { refuseIgnoredSettings } from './ignored-settings.ts';
import { knownAddress, rememberMembers } from './known-members.ts';
import { discardKeptProgram } from './last-launch.ts';
import { buildLaunchCommand, localDataFolder, localSettings } from './launch.ts';
import { dataFault, inspectLocalData } from './member-faults.ts';
import { endLog } from './member-log.ts';
import { type StartedMember, startMember, stopMember } from './member-process.ts';
import { requireLocalStart } from './preflight.ts';
import { type Fallback, prepareFallback } from './rollback.ts';
import { readStartedSettings, unloadedChangeScopes, wasStartedWith } from './start-record.ts';
import { copyDataBeforeUpgrade } from './stored-version.ts';

/** Changes members on this machine. They read their files in DIR, so nothing is uploaded. */
export class LocalDriver implements LocalRollout {
  readonly kind = 'local';
  readonly startTimeoutMs = 60_000;
  /** The member processes that this driver has started, by name. */
  readonly started = new Map<string, StartedMember>();
  readonly #plan: Plan;
  readonly #dir: string;
  readonly #members: readonly Member[];
  readonly #skipsStopped: boolean;
  readonly #startsStopped: boolean;
  readonly #keepsSettings: boolean;
  /** How to start the members that have been restarted as they ran before, until they are healthy. */
  readonly #fallbacks = new Map<string, Fallback | undefined>();
  #facts: readonly MemberFacts[] = [];

  readonly #session: Session;
  readonly data: MemberDataAccess = {
    canForceNewCluster: true,
    inspect: (name) => inspectLocalData(this.#plan, this.#session.dirState, this.#member(name)),
    copy: (name, folder) => new DataFolder(this.#plan, this.#member(name), this.#dir).copyTo(folder),
  };

  constructor(session: Session, plan: Plan, request: RolloutRequest) {
    const { members, scopes, skipsStopped = false, startsStopped = false } = request;
    this.#session = session;
    this.#plan = plan;
    this.#dir = session.dir;
    this.#members = members;
    this.#skipsStopped = skipsStopped;
    this.#startsStopped = startsStopped;
    this.#keepsSettings = session.edited === undefined && scopes.size === 1 && scopes.has('certificates');
  }

  #member(name: string): Member {
    return this.#members.find((member) => member.name === name) ?? assert.fail(`${name} was not requested`);
  }

  #find(name: string): MemberFacts {
    const facts = this.#facts.find(({ member }) => member.name === name);
    assert(facts, `${name} was not inspected`);
    return facts;
  }

  /**
   * Returns the settings that the member was last started with, if this command only delivers certificates. Undefined
   * means that the plan's settings are used.
   */
  async #keptSettings(name: string): Promise<Variables | undefined> {
    return this.#keepsSettings ? readStartedSettings(this.#dir, name) : undefined;
  }

  /**
   * Returns the scopes of the changes that take effect when the member next starts.
   * @param pid - Undefined if the member is not running.
   */
  async #changesAtNextStart(member: Member, pid: number | undefined): Promise<readonly ChangeScope[]> {
    const settings = (await this.#keptSettings(member.name)) ?? localSettings(this.#plan, member, this.#dir);
    if (pid !== undefined) return unloadedChangeScopes(this.#plan, member, this.#dir, pid, settings);
    return this.#startsStopped && !(await wasStartedWith(this.#dir, member.name, settings)) ? ['settings'] : [];
  }

  async inspect(): Promise<readonly MemberFacts[]> {
    const plan = this.#plan;
    const dir = this.#dir;
    const pids = await requireLocalPids(
      dir,
      plan.members.map(({ name }) => name),
    );
    const restarting = await readTextIfPresent(restartRecord(dir));
    // The record counts only if all other members are running. Otherwise the cluster has been stopped since.
    const interrupted = plan.members.every(({ name }) => name === restarting || pids.has(name))
      ? restarting
      : undefined;
    const inspect = async (member: Member): Promise<MemberFacts> => {
      const { name } = member;
      const pid = pids.get(name);
      const present = pid === undefined ? member : { ...member, ...(await knownAddress(this.#session.dirState, name)) };
      const pendingRestart: ChangeScope[] = name === interrupted ? ['certificates'] : [];
      pendingRestart.push(...(await this.#changesAtNextStart(member, pid)));
      if (await usesOldDirPath(dir, name)) pendingRestart.push('settings');
      const host = {
        isInstalled: true,
        isRunning: pid !== undefined,
        // `member replace` has moved the data of the previous member away.
        hasData: false,
        changes: [],
        release: undefined,
        pendingRestart,
        isUpgrading: false,
        isMoved: hasDifferentAddress(member, present),
        isForeign: false,
      };
      return { member, present, host, destination: 'this machine' };
    };
    this.#facts = await Promise.all(
      this.#members.filter(({ name }) => pids.has(name) || !this.#skipsStopped).map(inspect),
    );
    return this.#facts;
  }

  async preflight({ names, started, joining, prepares }: PreflightContext): Promise<MinorChange | undefined> {
    if (names.length > 0) await requirePeerDomainApplied(this.#plan, this.#dir);
    const change = await requireLocalStart(
      this.#session,
      this.#plan,
      started.map((name) => this.#member(name)),
      { prepares, joining },
    );
    if (names.length > 0) await refuseIgnoredSettings(this.#plan, this.#dir);
    for (const { member, present, host } of names.map((name) => this.#find(name))) {
      if (host?.isRunning === false) await checkPorts([member]);
      if (host?.isMoved === true) await checkNewPorts(member, present);
      const fault = joining.includes(member.name)
        ? undefined
        : await dataFault(this.#plan, this.#session.dirState, member);
      if (fault === undefined) continue;
      const hint = `if dataDir was changed: ${command('down')}, move the data there, then ${command('up')}`;
      throw new WizardError('member-failed', `${member.name} can't be restarted: ${fault.why}`, { hint });
    }
    return change;
  }

  async hasV2Keys(name: string): Promise<boolean> {
    const member = this.#members.find((each) => each.name === name);
    const { hasV2Keys } = await import('#cluster/snapshots');
    return member !== undefined && hasV2Keys(localDataFolder(this.#plan, member, this.#dir));
  }

  async perform(steps: readonly HostStep[]): Promise<void> {
    if (steps.some(({ kind, scope }) => kind === 'start' && scope !== 'membership'))
      await prepareFirstStart(this.#session, this.#plan);
    const starting = steps.filter(({ kind }) => kind === 'start').map(({ member }) => this.#member(member));
    await copyDataBeforeUpgrade(this.#session, this.#plan, starting);
    // Wait for all steps even if one fails, so that the caller knows every process that was started.
    for (const outcome of await Promise.allSettled(steps.map((step) => this.#perform(step))))
      if (outcome.status === 'rejected') throw outcome.reason;
  }

  async #perform(step: HostStep): Promise<unknown> {
    const dir = this.#dir;
    const member = this.#member(step.member);
    const folder = new DataFolder(this.#plan, member, dir);
    switch (step.kind) {
      case 'start':
        return this.#start(
          step,
          step.initialCluster === undefined ? {} : { ETCD_INITIAL_CLUSTER: step.initialCluster },
        );
      case 'force-new-cluster':
        if (step.patch !== undefined) await folder.patch(step.patch);
        return this.#start(step, { ETCD_FORCE_NEW_CLUSTER: 'true' });
      case 'restart':
        await replaceFile(restartRecord(dir), member.name, privateMode);
        return this.#start(step, {});
      case 'stop':
        return stopMember(dir, member.name);
      case 'archive-data':
        return this.#archive(member, folder);
      case 'upload-data':
        return folder.receiveRestored();
      case 'replace-data':
        await this.#archive(member, folder);
        await rememberMembers(this.#session.dirState, [member]);
        return folder.useRestored();
      default:
        return assert.fail(`members on this machine need no ${step.kind}`);
    }
  }

  async #start({ kind, member: name, scope }: HostStep, variables: Variables): Promise<void> {
    const dir = this.#dir;
    const member = this.#member(name);
    const launch = await buildLaunchCommand(this.#plan, member, dir, await this.#keptSettings(name));
    if (kind === 'restart') this.#fallbacks.set(name, await prepareFallback(this.#plan, member, dir, launch));
    else await discardKeptProgram(dir, name);
    // A member that an interrupted command has started may still run.
    await stopMember(dir, name);
    // Record a replacement's address now, because the cluster already knows it. An address that was only changed in the
    // plan has to be accepted by the cluster first.
    if (scope === 'membership' && (await knownAddress(this.#session.dirState, name)) !== undefined)
      await rememberMembers(this.#session.dirState, [member]);
    this.started.set(
      name,
      await startMember(dir, name, { ...launch, environment: { ...launch.environment, ...variables } }),
    );
    if (kind === 'restart') await rememberMembers(this.#session.dirState, [member]);
    await forgetRestart(dir);
  }

  async #archive({ name }: Member, folder: DataFolder): Promise<void> {
    const { dir, now, report } = this.#session;
    await stopMember(dir, name);
    const moved = await folder.archive(now());
    await endLog(dir, name);
    if (moved !== undefined) report.detail(`moved the data of ${name} to ${moved}`);
  }

  async watchForFailure(name: string, signal: AbortSignal): Promise<never> {
    const aborted = new Promise((resolve) =>
      signal.addEventListener('abort', () => resolve(signal.reason), { once: true }),
    );
    throw await Promise.race([aborted, this.started.get(name)?.ended ?? aborted]);
  }

  /** A member that runs with new settings keeps them, since it may only be waiting for its peers to get them too. */
  async findBadChange(name: string): Promise<Fallback['change'] | undefined> {
    return (await readMemberPid(this.#dir, name)) === undefined ? this.#fallbacks.get(name)?.change : undefined;
  }

  async confirm(name: string): Promise<void> {
    await rememberMembers(this.#session.dirState, [this.#find(name).member]);
    if (this.#fallbacks.delete(name)) await discardKeptProgram(this.#dir, name);
  }

  async rollBack(name: string): Promise<void> {
    const { command } = this.#fallbacks.get(name) ?? assert.fail(`${name} was not restarted`);
    // The error of a rollback has only the first line of its cause.
    const [, ...log] = (await this.started.get(name)?.ended)?.message.split('\n') ?? [];
    if (log.length > 0) this.#session.report.say(`the log of ${name} ends with:\n${log.join('\n')}`);
    await stopMember(this.#dir, name);
    this.started.set(name, await startMember(this.#dir, name, command));
  }
}
