import type { CommandLine, Output } from './processes.ts';

export type SiteKind = 'local' | 'servers';

/** What a member runs with. */
export interface Installation {
  readonly version: string;
  readonly settings: string;
}

/** Where members run. Hosts are numbered from 0. */
export interface Site {
  readonly kind: SiteKind;
  /** Fields of the plan's `cluster`. */
  readonly clusterFields: object;
  /** Fields of a portal on the administrator's machine; undefined if the first invitation puts it beside a member. */
  readonly portalFields: { readonly host: string; readonly port?: number | undefined } | undefined;
  /** The command that starts or updates the members, and the one that takes them away. */
  readonly deployArgs: readonly string[];
  readonly removeArgs: readonly string[];
  /** The options that name the release for a host that has none. */
  readonly releaseArgs: readonly string[];
  /** Makes these options name another etcd. */
  useEtcd?(binary: string): void;
  /** Fields of a member in the plan. */
  memberFields(host: number): object;
  /** As `member add` takes it. */
  address(host: number): string;
  endpoint(host: number): string;
  peerUrl(host: number): string;
  /** Runs a program on the administrator's machine, where clients run too. */
  onAdminMachine(program: string, ...args: readonly string[]): CommandLine;
  /** Runs a command of the current build there, in a process that is already running. */
  runCommand(args: readonly string[], dir: string): Promise<Output>;
  /** Like a power cut. */
  stopHost(member: string, host: number): Promise<void>;
  /**
   * Cuts a member off without closing its connections: a server from the other servers, a local process from
   * everything.
   */
  partition(member: string, host: number): Promise<void>;
  /** Ends partitions, and powers on the hosts that are off. On servers, that starts their members. */
  bootHosts(): Promise<void>;
  /** Whether the member's process exists. */
  isRunning(member: string, host: number): Promise<boolean>;
  /** Undefined if the member does not run. */
  processId(member: string, host: number): Promise<number | undefined>;
  /**
   * Whether a restart of the member has ended its partition, which happens where a suspended process stands in for one.
   */
  hasLeftPartition?(member: string): Promise<boolean>;
  /** Empties the member's data folder. */
  loseDisk(member: string, host: number): Promise<void>;
  /** Stops and disables what a former member left on a host, and moves its files away. */
  freeHost?(host: number): Promise<void>;
  /**
   * Starts the host's upkeep, as its timer does.
   * @returns the names of its backups
   */
  runUpkeep?(host: number): Promise<readonly string[]>;
  /** undefined if that can't be seen now. */
  installation(member: string, host: number): Promise<Installation | undefined>;
  /** Digests of Quorate's files outside DIR, by path. */
  deployedFiles(): Promise<ReadonlyMap<string, string>>;
  /** Describes what belongs to other services. It must never change. */
  foreignState(): Promise<string>;
  /** The ends of the members' logs, for the report of a failure. */
  logs(): Promise<string>;
  close(): Promise<void>;
}

/** Like `deployArgs`, and also applies pending edits. `up` does that only with `--yes`. */
export const deployEditsArgs = ({ deployArgs }: Site): readonly string[] =>
  deployArgs.includes('--yes') ? deployArgs : [...deployArgs, '--yes'];
