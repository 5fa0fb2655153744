// Machines that run a simplified Raft: a majority that is connected elects the most recent log, and copies it at once.

export interface Peer {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly isLearner: boolean;
}

export interface Entry {
  readonly term: number;
  /** An acknowledged write. Entries that were never committed have none. */
  readonly write?: number;
  readonly peers?: readonly Peer[];
}

export interface Disk {
  readonly clusterId: string;
  readonly id: string;
  /** The revision before the first write in the log. */
  readonly base: number;
  log: readonly Entry[];
  /** Whether it crashed before it had applied its last write. */
  lags?: boolean;
  fault?: 'exits' | 'unreadable';
}

export interface Machine {
  address: string;
  isOn: boolean;
  /** Whether the administrator's machine is cut off from it. */
  isHidden: boolean;
  /** Machines in different partitions can't connect. */
  partition: number;
  isDiskFull: boolean;
  /** The address in its settings; undefined if no member is installed. */
  installed: string | undefined;
  isRunning: boolean;
  disk: Disk | undefined;
}

export type Node = Machine & { disk: Disk };

export interface Quorum {
  readonly leader: Node;
  readonly nodes: readonly Node[];
}

export const peersOf = ({ log }: Disk): readonly Peer[] => log.findLast(({ peers }) => peers)?.peers ?? [];
export const writesOf = (disk: Disk | undefined): number[] => disk?.log.flatMap(({ write }) => write ?? []) ?? [];
export const appliedWritesOf = (disk: Disk): number[] => writesOf(disk).slice(0, disk.lags ? -1 : undefined);
export const revisionOf = (disk: Disk): number => disk.base + appliedWritesOf(disk).length;
export const termOf = ({ log }: Disk): number => log.at(-1)?.term ?? 0;
export const isReachable = (machine: Machine | undefined): machine is Machine =>
  machine?.isOn === true && !machine.isHidden;

const byLog = ({ disk: a }: Node, { disk: b }: Node): number => termOf(b) - termOf(a) || b.log.length - a.log.length;

const connects = (from: Node, to: Node): boolean =>
  from.partition === to.partition &&
  from.disk.clusterId === to.disk.clusterId &&
  peersOf(from.disk).some(({ id, address }) => id === to.disk.id && (from === to || address === to.address));

const hasRemoved = (disk: Disk, id: string): boolean =>
  !peersOf(disk).some((peer) => peer.id === id) && disk.log.some(({ peers }) => peers?.some((peer) => peer.id === id));

export class FakeNetwork {
  readonly machines: Machine[] = [];
  quorums: readonly Quorum[] = [];
  #addresses = 0;

  newAddress = (): string => `host${++this.#addresses}`;

  at = (address: string | undefined): Machine | undefined =>
    this.machines.find((machine) => machine.address === address);

  addMachine(): Machine {
    const machine = {
      address: this.newAddress(),
      isOn: true,
      isHidden: false,
      partition: 0,
      isDiskFull: false,
      installed: undefined,
      isRunning: false,
      disk: undefined,
    };
    this.machines.push(machine);
    return machine;
  }

  start(machine: Machine): void {
    const { isOn, isDiskFull, installed, address, disk } = machine;
    machine.isRunning = isOn && !isDiskFull && installed === address && disk !== undefined && disk.fault === undefined;
    if (machine.isRunning && disk !== undefined) disk.lags = false;
  }

  #running = (): Node[] =>
    this.machines.filter((machine): machine is Node => machine.isRunning && machine.disk !== undefined);

  /** Call after every change. */
  settle(): void {
    for (const node of this.#running())
      if (this.#running().some((other) => connects(node, other) && hasRemoved(other.disk, node.disk.id))) {
        node.isRunning = false;
        node.disk.fault = 'exits';
      }
    const quorums: Quorum[] = [];
    let free = this.#running().sort(byLog);
    for (let leader = free[0]; leader !== undefined; leader = free[0]) {
      const quorum = this.#elect(leader, free);
      if (quorum !== undefined) quorums.push(quorum);
      free = free.slice(1).filter((node) => !quorum?.nodes.includes(node));
    }
    this.quorums = quorums;
  }

  #elect(leader: Node, candidates: readonly Node[]): Quorum | undefined {
    const nodes = candidates.filter((node) => connects(leader, node));
    const voters = peersOf(leader.disk).filter(({ isLearner }) => !isLearner);
    if (2 * voters.filter(({ id }) => nodes.some(({ disk }) => disk.id === id)).length <= voters.length)
      return undefined;
    const isNew = !this.quorums.some((quorum) => quorum.leader === leader);
    const log = isNew ? [...leader.disk.log, { term: termOf(leader.disk) + 1 }] : leader.disk.log;
    for (const { disk } of nodes) disk.log = log;
    return { leader, nodes };
  }

  commit({ leader, nodes }: Quorum, entry: Omit<Entry, 'term'>): void {
    const log = [...leader.disk.log, { ...entry, term: termOf(leader.disk) }];
    for (const { disk } of nodes) disk.log = log;
    this.settle();
  }
}
