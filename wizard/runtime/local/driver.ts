import assert from 'node:assert';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import { runFolder } from '../../workspace/layout.js';
import type { ChangeScope, HostStep, MemberFacts, PreflightContext, RolloutDriver, RolloutRequest } from '../driver.js';
import { checkNewPorts, hasDifferentAddress } from './addresses.js';
import { knownAddress, rememberMembers } from './known-members.js';
import { buildLaunchCommand } from './launch.js';
import { dataFault } from './member-faults.js';
import { type StartedMember, startMember, stopMember } from './member-process.js';
import { requireLocalPids, usesOldDirPath } from './pid-files.js';
import { unloadedChangeScopes } from './start-record.js';

/** Names the member that is being restarted, so that a command that is killed meanwhile does not leave it stopped. */
const restartRecord = (dir: string): string => join(dir, runFolder, 'restarting');

/** Changes members on this machine. They read their files in DIR, so they only ever need a start or a restart. */
export class LocalDriver implements RolloutDriver {
  /** The processes that it has started, by name. */
  readonly started = new Map<string, StartedMember>();
  readonly #plan: Plan;
  readonly #dir: string;
  readonly #members: readonly Member[];
  #facts: readonly MemberFacts[] = [];

  constructor({ dir }: Pick<Session, 'dir'>, plan: Plan, { members }: RolloutRequest) {
    this.#plan = plan;
    this.#dir = dir;
    this.#members = members;
  }

  #find(name: string): MemberFacts {
    const facts = this.#facts.find(({ member }) => member.name === name);
    assert(facts, `${name} was not inspected`);
    return facts;
  }

  async inspect(): Promise<readonly MemberFacts[]> {
    const [plan, dir] = [this.#plan, this.#dir];
    const pids = await requireLocalPids(
      dir,
      plan.members.map(({ name }) => name),
    );
    const restarting = await readTextIfPresent(restartRecord(dir));
    // Otherwise the cluster was stopped since.
    const interrupted = plan.members.every(({ name }) => name === restarting || pids.has(name))
      ? restarting
      : undefined;
    const inspect = async (member: Member): Promise<MemberFacts> => {
      const { name } = member;
      const pid = pids.get(name);
      const present = pid === undefined ? member : { ...member, ...(await knownAddress(dir, name)) };
      const pendingRestart: ChangeScope[] = name === interrupted ? ['certificates'] : [];
      if (pid !== undefined) pendingRestart.push(...(await unloadedChangeScopes(plan, member, dir, pid)));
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
    this.#facts = await Promise.all(this.#members.map(inspect));
    return this.#facts;
  }

  async isNewCluster(): Promise<boolean> {
    return false;
  }

  async preflight({ names, joining }: PreflightContext): Promise<void> {
    for (const { member, present, host } of names.map((name) => this.#find(name))) {
      if (host?.isMoved === true) await checkNewPorts(member, present);
      const fault = joining.includes(member.name) ? undefined : await dataFault(this.#plan, this.#dir, member);
      if (fault === undefined) continue;
      const hint = 'if dataDir was changed: quorate down, move the data there, then quorate up';
      throw new WizardError('member-failed', `${member.name} can't be restarted: ${fault.why}`, { hint });
    }
  }

  async begin(): Promise<void> {}

  async perform(steps: readonly HostStep[]): Promise<void> {
    const dir = this.#dir;
    for (const { kind, member: name } of steps) {
      assert(kind === 'start' || kind === 'restart', `members on this machine need no ${kind}`);
      const { member, host } = this.#find(name);
      const launch = await buildLaunchCommand(this.#plan, member, dir);
      if (kind === 'restart') await replaceFile(restartRecord(dir), name, privateMode);
      // A member that an interrupted command has started gets another `start` if it has not joined yet.
      if (kind === 'restart' || host?.isRunning === true) await stopMember(dir, name);
      this.started.set(name, await startMember(dir, name, launch));
      if (kind === 'restart') await rememberMembers(dir, [member]);
      await rm(restartRecord(dir), { force: true });
    }
  }

  async watchForFailure(name: string, signal: AbortSignal): Promise<never> {
    const aborted = new Promise((resolve) =>
      signal.addEventListener('abort', () => resolve(signal.reason), { once: true }),
    );
    throw await Promise.race([aborted, this.started.get(name)?.ended ?? aborted]);
  }

  confirm(name: string): Promise<void> {
    return rememberMembers(this.#dir, [this.#find(name).member]);
  }

  async rollBack(): Promise<void> {
    assert.fail('members on this machine have no releases');
  }

  /** Prints nothing, because the members' errors already name their logs. */
  async explain(): Promise<undefined> {
    return undefined;
  }

  async finish(): Promise<void> {}
}
