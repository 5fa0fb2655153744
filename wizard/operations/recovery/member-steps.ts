// Runs the steps of a recovery that change members, using the rollout executor.

import assert from 'node:assert';
import { join } from 'node:path';
import type { ReleaseOptions } from '../../members/packaging/release.ts';
import { RolloutExecutor } from '../../members/rollout/executor.ts';
import { isStaging } from '../../members/rollout/member-work.ts';
import { offlineObservation } from '../../members/rollout/observe.ts';
import { planFileUpdate } from '../../members/rollout/planner.ts';
import { compareLogs } from '../../members/rollout/recovery/model.ts';
import type {
  ChangeScope,
  HostStep,
  MemberFacts,
  RolloutAction,
  RolloutDriver,
  RolloutStep,
} from '../../members/runtime/driver.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { newCopyFolder } from './repair.ts';

export interface MemberStepOptions {
  readonly release: ReleaseOptions;
  /**
   * Whether the recovery restores a snapshot. Restored data has this version's format, so all members get its release.
   */
  readonly restore: boolean;
  /** Whether the steps install anything, in which case releases have to be built. */
  readonly installs: boolean;
  /** The members to send requests to first. */
  readonly serving: readonly string[];
}

/** Runs recovery steps on the members of one version of the plan. The members are inspected once, in `open`. */
export class MemberSteps {
  readonly #workspace: Workspace;
  readonly #driver: RolloutDriver;
  readonly #facts: readonly MemberFacts[];
  readonly #executor: RolloutExecutor;

  private constructor(
    workspace: Workspace,
    driver: RolloutDriver,
    facts: readonly MemberFacts[],
    serving: readonly string[],
  ) {
    this.#workspace = workspace;
    this.#driver = driver;
    this.#facts = facts;
    const observed = offlineObservation(workspace, facts).members.map((each) => ({
      ...each,
      isServing: serving.includes(each.name),
    }));
    this.#executor = new RolloutExecutor(workspace, driver, facts, observed);
  }

  static async open(
    workspace: Workspace,
    { release, restore, installs, serving }: MemberStepOptions,
  ): Promise<MemberSteps> {
    const scopes = new Set<ChangeScope>(installs ? [restore ? 'version' : 'membership'] : []);
    const driver = await openRollout(workspace, {
      members: workspace.plan.members,
      scopes,
      release,
      restore,
    });
    return new MemberSteps(workspace, driver, await driver.inspect(), serving);
  }

  /** The members among these whose hosts can't be used. */
  unusable = (names: readonly string[]): readonly MemberFacts[] =>
    this.#facts.filter(({ member, failure }) => names.includes(member.name) && failure !== undefined);

  #factsOf(names: readonly string[]): readonly MemberFacts[] {
    const [failed] = this.unusable(names);
    if (failed !== undefined) throw failed.failure;
    return this.#facts.filter(({ member }) => names.includes(member.name));
  }

  /**
   * Runs the preflight checks on the members' hosts. It also uploads and tests missing releases, without switching to
   * them.
   */
  async check(names: readonly string[]): Promise<void> {
    const staging = planFileUpdate(this.#factsOf(names), 'all').filter((phase) => phase.every(isStaging));
    await this.#driver.preflight({ names, started: names, joining: names, versions: [], prepares: 'none' });
    for (const phase of staging) await this.#driver.perform(phase as readonly HostStep[]);
  }

  async updateFiles(names: readonly string[], files: 'all' | 'certificates'): Promise<void> {
    // These members start with their own data and the program that they have, which `check` has not seen.
    if (files === 'certificates') {
      const started = this.#factsOf(names).map(({ member }) => member.name);
      await this.#driver.preflight({ names: [], started, joining: [], versions: [], prepares: 'none' });
    }
    return this.#executor.run({ phases: planFileUpdate(this.#factsOf(names), files), deferred: [] });
  }

  run(names: readonly string[], action: RolloutAction, scope: ChangeScope = 'membership'): Promise<void> {
    // A new host has nothing to stop, unless a restore has just installed it.
    const isNeeded = ({ host }: MemberFacts): boolean =>
      action.kind !== 'stop' || scope === 'data' || host?.isInstalled === true;
    const phase = this.#factsOf(names)
      .filter(isNeeded)
      .map(({ member }): RolloutStep => ({ ...action, member: member.name, scope }));
    return this.#executor.run({ phases: phase.length === 0 ? [] : [phase], deferred: [] });
  }

  copyData(name: string, folder: string): Promise<void> {
    assert(this.#driver.kind !== 'kubeadm', 'Quorate recovers only its own members');
    return this.#driver.data.copy(name, folder);
  }

  /**
   * Copies the data of stopped members to DIR/retired. It throws `unhealthy` if another member's log is ahead of the
   * log of `kept`.
   * @returns The path of the copy of the member `kept`.
   */
  async saveData(names: readonly string[], kept: string): Promise<string> {
    const { engine, report } = this.#workspace;
    const parent = await newCopyFolder(this.#workspace);
    const logs = await mapConcurrent(names, async (name) => {
      await this.copyData(name, join(parent, name));
      return { name, last: (await engine.lastEntry(join(parent, name))) ?? { term: 0, index: 0 } };
    });
    report.say(`saved the data of ${names.join(', ')} in ${parent}`);
    const own = logs.find(({ name }) => name === kept);
    const ahead = logs.find(({ last }) => own !== undefined && compareLogs(last, own.last) > 0);
    if (ahead !== undefined)
      throw new WizardError(
        'unhealthy',
        `${ahead.name} has got ahead of ${kept} meanwhile; the members are stopped, and have their data`,
        {
          hint: 'run the same command again',
        },
      );
    return join(parent, kept);
  }
}
