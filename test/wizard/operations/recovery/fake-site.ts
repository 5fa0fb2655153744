// A plan with its machines: what a recovery observes there, and what each of its steps does.

import assert from 'node:assert';
import type {
  DataSource,
  ListedMember,
  LiveCluster,
  MemberState,
  ObservedCluster,
  RecoveryStep,
} from '../../../../wizard/members/rollout/recovery/model.ts';
import {
  appliedWritesOf,
  type Disk,
  FakeNetwork,
  isReachable,
  type Machine,
  type Peer,
  peersOf,
  type Quorum,
  revisionOf,
  termOf,
} from './fake-network.ts';

/** A step that fails as it would on real hosts, which ends the command. */
export class StepFailure extends Error {}

export interface Snapshot {
  readonly writes: readonly number[];
  readonly revision: number;
  /** The data that a restored cluster continues. */
  readonly predecessor?: Disk | undefined;
}

/** By name: the new address, or undefined for a member that is dropped. */
export type Replacements = ReadonlyMap<string, string | undefined>;

const revisionBump = 1000;

export const snapshotOf = (disk: Disk): Snapshot => ({ writes: appliedWritesOf(disk), revision: revisionOf(disk) });

const listed = ({ name, address, isLearner }: Peer): ListedMember => ({ name, peerUrl: address, isLearner });

function fail(what: string): never {
  throw new StepFailure(what);
}

export class FakeSite extends FakeNetwork {
  /** The address of each member. */
  plan = new Map<string, string>();
  backup: Snapshot = { writes: [], revision: 1 };
  staged: Snapshot | undefined;
  readonly abandoned: string[] = [];
  readonly control: ObservedCluster['control'];
  isRestoring = false;
  #mustRaiseRevision = false;
  #highestRestored = 0;
  #joined = 0;

  constructor(size: number, control: ObservedCluster['control']) {
    super();
    this.control = control;
    for (let number = 1; number <= size; number += 1) this.plan.set(`m${number}`, this.addMachine().address);
    for (const machine of this.machines) {
      machine.installed = machine.address;
      machine.disk = this.#restoredDisk(machine, this.backup);
      this.start(machine);
    }
    this.settle();
  }

  /** As in both engines, the IDs follow from the addresses. A predecessor's members count as removed. */
  #restoredDisk({ address: own }: Machine, { writes, revision, predecessor }: Snapshot): Disk {
    const idAt = (address: string): string => (predecessor === undefined ? address : `${address}/${revision}`);
    const peers = [...this.plan].map(([name, address]) => ({ id: idAt(address), name, address, isLearner: false }));
    const removed = new Map(predecessor?.log.flatMap((entry) => entry.peers ?? []).map((peer) => [peer.id, peer]));
    const log = [[...removed.values()], peers].map((each) => ({ term: 1, peers: each }));
    return {
      clusterId: predecessor?.clusterId ?? [...this.plan.values()].join(),
      id: idAt(own),
      base: revision - writes.length,
      log: [...log, ...writes.map((write) => ({ term: 1, write }))],
    };
  }

  machineOf = (name: string): Machine | undefined => this.at(this.plan.get(name));

  isPlanned = ({ address }: Machine): boolean => [...this.plan.values()].includes(address);

  /** The quorum that clients of the plan's members reach. */
  get quorum(): Quorum | undefined {
    return this.quorums.find(({ nodes }) => nodes.some(this.isPlanned));
  }

  #observeMember(name: string, peerUrl: string, withData: boolean): MemberState {
    const machine = this.at(peerUrl);
    if (!isReachable(machine)) return { name, peerUrl, state: 'unreachable' };
    const { disk, isDiskFull, installed } = machine;
    if (disk === undefined) return { name, peerUrl, state: 'lost', isDiskFull };
    const state = disk.fault === undefined && installed !== undefined ? 'present' : 'damaged';
    if (!withData) return { name, peerUrl, state, isDiskFull };
    const last = { term: termOf(disk), index: disk.log.length };
    const stored = {
      clusterId: disk.clusterId,
      last,
      revision: revisionOf(disk),
      members: peersOf(disk).map(listed),
    };
    return { name, peerUrl, state, isDiskFull, stored: disk.fault === 'unreadable' ? 'unreadable' : stored };
  }

  #observeQuorum({ leader: { disk }, nodes }: Quorum, known: readonly string[]): LiveCluster[] {
    const seen = nodes.filter(isReachable);
    if (!seen.some(({ address }) => known.includes(address))) return [];
    const members = peersOf(disk).map((peer) => ({
      ...listed(peer),
      isServing: seen.some((node) => node.disk.id === peer.id),
    }));
    if (!members.some(({ isServing, isLearner }) => isServing && !isLearner)) return [];
    const serving = [...this.plan]
      .filter(([, address]) => seen.some((node) => node.address === address))
      .map(([name]) => ({
        name,
        revision: revisionOf(disk),
        appliedIndex: disk.log.length,
        hash: 1,
        isAccused: false,
      }));
    const outsiders = seen.filter((node) => !this.isPlanned(node)).map(({ address }) => address);
    return [{ id: disk.clusterId, members, serving, outsiders, alarms: [], hasPendingAccess: false }];
  }

  /** @param read - the members whose data was asked for */
  observe(read: readonly string[], withBackup: boolean): ObservedCluster {
    const members = [...this.plan].map(([name, address]) => this.#observeMember(name, address, read.includes(name)));
    const inData = members.flatMap(({ stored }) => (typeof stored === 'object' ? stored.members : []));
    const known = [...this.abandoned, ...[...members, ...inData].map(({ peerUrl }) => peerUrl)];
    return {
      members,
      clusters: this.quorums.flatMap((quorum) => this.#observeQuorum(quorum, known)),
      control: this.control,
      expired: [],
      abandoned: this.abandoned,
      isRestoring: this.isRestoring,
      mustRaiseRevision: this.#mustRaiseRevision,
      ...(withBackup && { backup: { path: 'backup.db', revision: this.backup.revision, keys: 0 } }),
    };
  }

  contentOf(source: DataSource): Snapshot {
    if (source.kind === 'backup') return this.backup;
    if (source.kind === 'staged') return this.staged ?? assert.fail('nothing is staged');
    const disk = this.machineOf(source.name)?.disk ?? assert.fail('the source has no data');
    return { ...snapshotOf(disk), predecessor: { ...disk } };
  }

  /**
   * Yields wherever the command can be killed.
   * @throws StepFailure
   */
  *perform(step: RecoveryStep, replacements: Replacements): Generator<void> {
    if (step.kind === 'replace-data') {
      this.isRestoring = true;
      yield* this.perform({ ...step, kind: 'stop' }, replacements);
      yield* this.perform({ ...step, kind: 'archive-data' }, replacements);
    }
    for (const name of step.members) {
      this.#changeMember(step, name, replacements);
      this.settle();
      yield;
    }
    this.#changeDir(step, replacements);
    this.settle();
    yield;
  }

  #changeDir(step: RecoveryStep, replacements: Replacements): void {
    switch (step.kind) {
      case 'stage-restore': {
        const content = this.contentOf(step.source);
        this.staged = { ...content, revision: Math.max(content.revision, this.#highestRestored) + revisionBump };
        this.#highestRestored = this.staged.revision;
        break;
      }
      case 'replace-data':
        [this.isRestoring, this.#mustRaiseRevision] = [false, false];
        break;
      case 'update-plan':
        this.abandoned.push(...step.abandoned.flatMap((name) => this.plan.get(name) ?? []));
        for (const [name, address] of replacements) this.#setAddress(name, address);
        break;
      case 'uninstall-abandoned':
        for (const address of step.peerUrls)
          Object.assign(this.#host(address), { isRunning: false, installed: undefined });
        break;
      case 'remove-learner':
        this.changePeers((peers) => peers.filter(({ address }) => !step.peerUrls.includes(address)));
    }
  }

  #setAddress(name: string, address: string | undefined): void {
    if (address === undefined) this.plan.delete(name);
    else this.plan.set(name, address);
  }

  #host(address: string | undefined): Machine {
    const machine = this.at(address);
    return isReachable(machine) ? machine : fail('a host is unreachable');
  }

  changePeers(change: (peers: readonly Peer[]) => readonly Peer[]): void {
    const quorum = this.quorum ?? fail('no quorum');
    this.commit(quorum, { peers: change(peersOf(quorum.leader.disk)) });
  }

  #changeMember(step: RecoveryStep, name: string, replacements: Replacements): unknown {
    const address = this.plan.get(name) ?? assert.fail(`${step.kind} for a member that is not in the plan`);
    const update = (fields: Partial<Peer>) =>
      this.changePeers((peers) => peers.map((peer) => (peer.name === name ? { ...peer, ...fields } : peer)));
    switch (step.kind) {
      case 'check-hosts':
        return this.#host(replacements.get(name) ?? address).isDiskFull && fail('a disk is full');
      case 'clear-new-host':
        return Object.assign(this.#host(replacements.get(name)), { isRunning: false, disk: undefined });
      case 'stop':
        return Object.assign(this.#host(address), { isRunning: false });
      case 'archive-data':
        return Object.assign(this.#host(address), { isRunning: false, disk: undefined });
      case 'uninstall':
        return Object.assign(this.#host(address), { isRunning: false, installed: undefined });
      case 'install':
        return Object.assign(this.#host(address), { installed: address });
      case 'replace-data':
        return Object.assign(this.#host(address), {
          disk: this.#restoredDisk(this.#host(address), this.contentOf({ kind: 'staged' })),
        });
      case 'force-new-cluster':
        this.#mustRaiseRevision = true;
        return this.#forceNewCluster(this.#host(address));
      case 'remove-member':
        this.changePeers((peers) =>
          peers.filter((peer) => peer.name !== name && (peer.name !== '' || peer.address !== address)),
        );
        return assert(this.quorum, 'a removal has cost the quorum');
      case 'add-learner':
        return this.#addLearner(address);
      case 'start':
        return this.#startMember(name, this.#host(address));
      case 'verify':
        return this.quorum?.nodes.some((node) => node.address === address) || fail('not healthy');
      case 'update-peer-url':
        return update({ address });
      case 'promote':
        return update({ isLearner: false });
      default:
        return undefined;
    }
  }

  #forceNewCluster(machine: Machine): void {
    const { disk } = machine;
    assert(disk && this.control === 'full', "a member can't be forced");
    const peers = peersOf(disk).filter(({ id }) => id === disk.id);
    assert(peers[0]?.isLearner === false, 'a member that is no voter is forced');
    this.start(machine);
    if (!machine.isRunning) fail('the survivor exits');
    disk.log = [...disk.log, { term: termOf(disk), peers }];
    machine.isRunning = false;
  }

  #addLearner(address: string): void {
    this.changePeers((peers) => {
      const isComplete = peers.every(
        (peer) =>
          !peer.isLearner &&
          this.quorum?.nodes.some((node) => node.disk.id === peer.id && node.address === peer.address),
      );
      return isComplete
        ? [...peers, { id: `joined${++this.#joined}`, name: '', address, isLearner: true }]
        : fail('unhealthy cluster');
    });
  }

  #startMember(name: string, machine: Machine): void {
    assert(!this.#mustRaiseRevision || this.quorum, 'a survivor serves before its access is corrected');
    const leader = this.quorum?.leader;
    const learner = leader && peersOf(leader.disk).find((peer) => peer.name === '' && peer.address === machine.address);
    if (machine.disk === undefined) {
      assert(leader && learner, 'a member without data is started, and could found a cluster');
      if (leader.partition !== machine.partition) fail("a learner can't connect");
      this.changePeers((peers) => peers.map((peer) => (peer === learner ? { ...peer, name } : peer)));
      machine.disk = { ...leader.disk, id: learner.id };
    }
    this.start(machine);
  }
}
