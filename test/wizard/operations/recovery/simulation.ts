// Runs the recovery planner against random clusters. Commands are killed after any step, and followed by any other.

import assert from 'node:assert';
import { type Loss, possibleLoss } from '../../../../wizard/members/rollout/recovery/loss.ts';
import type { Fate, Recovery, RecoveryStep, Refusal } from '../../../../wizard/members/rollout/recovery/model.ts';
import { planRecovery } from '../../../../wizard/members/rollout/recovery/planner.ts';
import { Random } from '../../members/rollout/random.ts';
import { isReachable, type Machine, peersOf, revisionOf, writesOf } from './fake-network.ts';
import { FakeSite, type Replacements, StepFailure, snapshotOf } from './fake-site.ts';
import { injectFault, reconnect } from './faults.ts';

interface Command {
  readonly replacements: Replacements;
  readonly restores: boolean;
  readonly onlyNamed: boolean;
}

const plainRecover: Command = { replacements: new Map(), restores: false, onlyNamed: false };

const irreversible: readonly RecoveryStep['kind'][] = [
  'clear-new-host',
  'remove-member',
  'archive-data',
  'update-plan',
  'force-new-cluster',
  'replace-data',
  'uninstall-abandoned',
];

export class Simulation {
  /** The problems, refusals and steps that occurred. */
  readonly seen = new Set<string>();
  readonly #random: Random;
  readonly #site: FakeSite;
  readonly #trace: ((text: string) => void) | undefined;
  /** The acknowledged writes whose loss was never announced. */
  #promised: number[] = [];
  #writes = 0;
  /** The highest revision that a client has seen. */
  #revision = 0;
  /** The machines that the operator gave up while they were out of reach. */
  readonly #givenUp = new Set<Machine | undefined>();

  constructor(seed: number, trace?: (text: string) => void) {
    const random = new Random(seed);
    this.#random = random;
    this.#trace = trace;
    this.#site = new FakeSite(random.pick([1, 2, 3, 3, 3, 4, 5, 5, 6, 7]), random.chance(0.15) ? 'restart' : 'full');
  }

  run(): void {
    const [random, site] = [this.#random, this.#site];
    for (let round = 0; round < 5; round += 1) {
      for (let count = random.pick([0, 1, 2, 3]); count >= 0; count -= 1) {
        this.#write();
        if (count > 0) injectFault(site, random);
        this.#checkOneCluster();
      }
      this.#anyCommand();
    }
    this.#finish();
  }

  #write(): void {
    const site = this.#site;
    const { quorum } = site;
    if (quorum === undefined) return;
    site.commit(quorum, { write: ++this.#writes });
    this.#promised.push(this.#writes);
    this.#revision = Math.max(this.#revision, revisionOf(quorum.leader.disk));
    if (this.#random.chance(0.3)) site.backup = snapshotOf(quorum.leader.disk);
  }

  /** Nothing can keep hosts that were given up from returning together. The next recovery stops them. */
  #checkOneCluster(excused: ReadonlySet<Machine | undefined> = this.#givenUp): void {
    const writable = this.#site.quorums.filter(({ nodes }) =>
      nodes.some((node) => isReachable(node) && !excused.has(node)),
    );
    assert(writable.length <= 1, 'two clusters accept writes');
  }

  /** Mostly a new machine, but sometimes one that has been this member before. */
  #otherAddress(name: string): string {
    const site = this.#site;
    const wasMember = ({ disk }: Machine): boolean =>
      disk !== undefined && peersOf(disk).some((peer) => peer.id === disk.id && peer.name === name);
    const former = site.machines.find((machine) => !site.isPlanned(machine) && wasMember(machine));
    return (former !== undefined && this.#random.chance(0.4) ? former : site.addMachine()).address;
  }

  #anyCommand(): void {
    const [random, site] = [this.#random, this.#site];
    const kind = random.pick([
      'recover',
      'recover',
      'recover',
      'recover',
      'restore',
      'member replace',
      'member remove',
      'deploy',
      'down',
    ]);
    const [one, address] = random.pick([...site.plan]);
    this.#trace?.(`$ ${kind}`);
    const reachable = site.machines.filter((machine) => site.isPlanned(machine) && isReachable(machine));
    if (kind === 'deploy' && !site.isRestoring) for (const machine of reachable) site.start(machine);
    if (kind === 'down') for (const machine of reachable) machine.isRunning = false;
    if (kind === 'member remove') this.#removeMember(one);
    site.settle();
    const killAt = random.chance(0.7) ? Math.floor(random.next() * 14 * site.plan.size) : Number.POSITIVE_INFINITY;
    if (kind === 'member replace')
      this.#recover(
        {
          replacements: new Map([[one, random.chance(0.5) ? address : this.#otherAddress(one)]]),
          restores: false,
          onlyNamed: true,
        },
        killAt,
      );
    if (kind === 'recover' || kind === 'restore')
      this.#recover(
        { replacements: this.#anyReplacements(one), restores: kind === 'restore', onlyNamed: false },
        killAt,
      );
  }

  #anyReplacements(neverDropped: string): Replacements {
    const [random, site] = [this.#random, this.#site];
    const named = [...site.plan].filter(([, address]) => random.chance(isReachable(site.at(address)) ? 0.1 : 0.9));
    return new Map(
      named.map(([name, address]) => {
        if (name !== neverDropped && random.chance(0.3)) return [name, undefined];
        return [name, random.chance(0.15) ? address : this.#otherAddress(name)];
      }),
    );
  }

  #removeMember(name: string): void {
    const site = this.#site;
    const { quorum } = site;
    const machine = site.machineOf(name);
    if (quorum === undefined || [...site.plan.keys()].join() === name) return;
    const rest = peersOf(quorum.leader.disk).filter((peer) => peer.name !== name && peer.address !== machine?.address);
    const voters = rest.filter(({ isLearner }) => !isLearner);
    if (
      2 * voters.filter(({ id }) => quorum.nodes.some((node) => node.disk.id === id && site.isPlanned(node))).length <=
      voters.length
    )
      return;
    site.changePeers(() => rest);
    if (isReachable(machine)) Object.assign(machine, { isRunning: false, installed: undefined });
    else this.#givenUp.add(machine);
    site.plan.delete(name);
  }

  #decide({ replacements, restores, onlyNamed }: Command): Recovery | Refusal | undefined {
    const site = this.#site;
    const named = new Map(
      [...replacements].map(([name, address]): [string, Fate] => [
        name,
        address === undefined ? 'dropped' : address === site.plan.get(name) ? 'same-host' : 'other-host',
      ]),
    );
    const read: string[] = [];
    for (let withBackup = false, calls = 0; calls < 5; calls += 1) {
      const observed = site.observe(read, withBackup);
      const decision = planRecovery(observed, { named, unrecorded: [], restores, onlyNamed });
      if (decision.kind === 'needs-data') read.push(...decision.members);
      else if (decision.kind === 'needs-backup') withBackup = true;
      else {
        this.#trace?.(JSON.stringify({ observed, replacements: [...replacements], decision }));
        return decision.kind === 'healthy' ? undefined : decision;
      }
    }
    return assert.fail('the planner keeps asking');
  }

  #recover(first: Command, killAt = Number.POSITIVE_INFINITY): Refusal | 'healthy' | 'failed' {
    let command = first;
    const budget = { left: killAt };
    for (let repairs = 0; repairs < 8; repairs += 1) {
      const decision = this.#decide(command);
      if (decision === undefined) return this.#checkHealthy();
      this.seen.add(decision.kind === 'refusal' ? decision.reason : decision.problem);
      if (decision.kind === 'refusal') return this.#checkRefusal(decision, command);
      this.#checkPlan(decision.steps, command);
      if (!this.#execute(decision.steps, command, budget)) return 'failed';
      if (decision.steps.some(({ kind }) => kind === 'update-plan' || kind === 'replace-data')) {
        if (command.onlyNamed) return 'failed';
        command = plainRecover;
      }
    }
    return assert.fail('the repairs do not end');
  }

  /** The operator is not asked to choose if the most recent log can simply be kept. */
  #checkRefusal(refusal: Refusal, { onlyNamed }: Command): Refusal {
    const { machineOf, quorums } = this.#site;
    if (refusal.reason !== 'ahead' || onlyNamed || quorums.length > 0) return refusal;
    const [ahead, kept] = [machineOf(refusal.subjects[0] ?? ''), machineOf(refusal.others[0] ?? '')];
    const isUsable = ahead?.installed !== undefined && ahead.disk?.fault === undefined;
    const extendsKept = kept?.disk?.log.every((entry, at) => ahead?.disk?.log[at] === entry);
    assert(!(isUsable && extendsKept), 'the most recent log is not chosen');
    return refusal;
  }

  /** A cluster that can be seen to serve is replaced only if it can be stopped. */
  #checkStoppable(): void {
    for (const { leader, nodes } of this.#site.quorums) {
      const voters = peersOf(leader.disk).filter(({ isLearner }) => !isLearner);
      const voting = nodes.filter(({ disk }) => voters.some(({ id }) => id === disk.id));
      const stoppable = voting.filter((node) => isReachable(node) && this.#site.isPlanned(node));
      assert(
        stoppable.length === 0 || 2 * (voting.length - stoppable.length) <= voters.length,
        'the old cluster goes on',
      );
    }
  }

  /** The promised writes that the announcement does not give up. */
  #keptBy(loss: Loss): readonly number[] {
    const site = this.#site;
    switch (loss.kind) {
      case 'log':
        return writesOf(site.machineOf(loss.name)?.disk);
      case 'apart': {
        const theirs = loss.names.flatMap((name) => writesOf((site.machineOf(name) ?? site.at(name))?.disk));
        return [...writesOf(site.quorum?.leader.disk), ...this.#promised.filter((write) => !theirs.includes(write))];
      }
      case 'backup':
      case 'staged':
      case 'member':
        return site.contentOf(loss).writes;
      default:
        return this.#promised;
    }
  }

  #checkPlan(steps: readonly RecoveryStep[], { replacements, restores }: Command): void {
    const site = this.#site;
    const loss = possibleLoss(steps);
    const firstStop = steps.findIndex(({ kind }) => kind === 'stop' || irreversible.includes(kind));
    const lastCheck = steps.findLastIndex(
      (step) => step.kind === 'check-hosts' || (step.kind === 'stage-restore' && step.source.kind !== 'member'),
    );
    assert(firstStop === -1 || lastCheck < firstStop, 'a member is stopped before everything is checked');
    if (steps.some(({ kind }) => kind === 'force-new-cluster' || kind === 'replace-data')) this.#checkStoppable();
    if (restores || site.isRestoring) return;
    const kept = this.#keptBy(loss.kind === 'member' ? { ...loss, kind: 'log' } : loss);
    const discarded = steps.flatMap(({ kind, members }) => (irreversible.includes(kind) ? members : []));
    for (const name of new Set(discarded.filter((each) => !replacements.has(each)))) {
      const machine = site.machineOf(name);
      assert(isReachable(machine), 'an unreachable host is given up without being named');
      const own = machine.disk?.fault === 'unreadable' ? [] : writesOf(machine.disk);
      assert(
        own.every((write) => kept.includes(write) || !this.#promised.includes(write)),
        'a log that is ahead is discarded',
      );
    }
  }

  /** @returns false if the command failed, or was killed */
  #execute(steps: readonly RecoveryStep[], { replacements }: Command, budget: { left: number }): boolean {
    const kept = this.#keptBy(possibleLoss(steps));
    try {
      for (const step of steps) {
        this.seen.add(step.kind);
        this.#trace?.(`  ${step.kind} ${step.members}`);
        if (irreversible.includes(step.kind)) this.#promised = this.#promised.filter((write) => kept.includes(write));
        if (step.kind === 'update-plan') this.#giveUpUnreachable(replacements);
        if (!this.#perform(step, replacements, budget)) return false;
      }
      return true;
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error;
      this.#trace?.(`  failed: ${error.message}`);
      return false;
    }
  }

  #giveUpUnreachable(replacements: Replacements): void {
    for (const name of replacements.keys()) {
      const machine = this.#site.machineOf(name);
      if (!isReachable(machine)) this.#givenUp.add(machine);
    }
  }

  /**
   * Checks the site after each effect of the step.
   * @returns false if the command was killed
   */
  #perform(step: RecoveryStep, replacements: Replacements, budget: { left: number }): boolean {
    for (const _ of this.#site.perform(step, replacements)) {
      this.#checkOneCluster();
      if (budget.left-- <= 0) return false;
    }
    return true;
  }

  #checkHealthy(): 'healthy' {
    const { quorum, plan, isPlanned } = this.#site;
    assert(quorum?.nodes.filter(isPlanned).length === plan.size, 'not all members serve');
    const { disk } = quorum.leader;
    const isVoter = ([name, address]: readonly string[]): boolean =>
      peersOf(disk).some((peer) => peer.name === name && peer.address === address && !peer.isLearner);
    assert([...plan].every(isVoter), 'the members differ from the plan');
    assert(
      this.#promised.every((write) => writesOf(disk).includes(write)),
      'more was lost than announced',
    );
    assert(!this.#site.isRestoring, 'a restore is unfinished');
    assert(revisionOf(disk) >= this.#revision, 'the revision went back');
    this.#checkOneCluster(new Set());
    return 'healthy';
  }

  /** Once the network works again, an operator who follows the refusals gets a healthy cluster. */
  #finish(): void {
    const site = this.#site;
    for (const machine of site.machines) reconnect(machine, site);
    site.settle();
    const replacements = new Map<string, string | undefined>();
    for (let attempt = 0; attempt < 6; attempt += 1) {
      this.#trace?.('$ recover, finally');
      const outcome = this.#recover({ ...plainRecover, replacements });
      if (outcome === 'healthy') return;
      assert(outcome !== 'failed', 'a recovery fails although all hosts work');
      for (const name of outcome.subjects)
        if (outcome.reason === 'unplanned') this.#removeMember(name);
        else replacements.set(name, site.plan.get(name) ?? assert.fail(`${outcome.reason} names no member`));
    }
    assert.fail('the cluster is not recovered');
  }
}
