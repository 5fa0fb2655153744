import type { Cancel, Clock } from '../clock.ts';
import type { MemberConfig } from '../config/index.ts';
import type { Logger } from '../logger.ts';
import { CorruptionChecker, HashKvResponder } from '../maintenance/index.ts';
import type { MemberId } from '../numbers.ts';
import type { PeerNetwork } from '../peers/network.ts';
import { proposeUntilApplied } from './own-proposals.ts';
import type { Replica } from './replica.ts';

interface CorruptionCheckParts {
  readonly replica: Replica;
  readonly network: Pick<PeerNetwork, 'ask' | 'onRequest'>;
  readonly self: MemberId;
  readonly config: Pick<MemberConfig, 'corruptCheckMs' | 'compactHashCheckMs' | 'featureGates'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const hashTopic = 'hash-kv';
const verifyTopic = 'verify';
const noBytes = new Uint8Array();
/** Interval for verifying the data file, because disks can corrupt data long after it was written. */
const verifyMs = 12 * 3600 * 1000;

/** Periodically verifies the state on disk, and compares it with the other members as configured by flags. */
export class CorruptionMonitor {
  readonly #parts: CorruptionCheckParts;
  readonly #check: CorruptionChecker;
  readonly #cancels: readonly Cancel[];
  #underWay = false;

  constructor(parts: CorruptionCheckParts) {
    const { replica, network, self, config, clock, logger } = parts;
    const { maintenance, consensus, state } = replica;
    this.#parts = parts;
    this.#check = new CorruptionChecker({
      self,
      peers: () => state.members.list().flatMap(({ id }) => (id === self ? [] : [id])),
      hashKeys: (at) => maintenance.hashKeys(at),
      ask: (to, request) => network.ask(to, hashTopic, request),
      verify: (id) => (id === self ? maintenance.verifyNow() : network.ask(id, verifyTopic, noBytes)),
      linearize: () => consensus.linearize(),
      raise: (member) => {
        const alarm = { kind: 'alarm', change: 'raise', member, alarm: 'corrupt' } as const;
        void proposeUntilApplied({ consensus, clock, logger }, alarm);
      },
      logger,
    });
    const answers = new HashKvResponder((at) => maintenance.hashKeys(at));
    network.onRequest(hashTopic, (_, request) => answers.answer(request));
    network.onRequest(verifyTopic, () => maintenance.verifyNow().then(() => noBytes));
    // Unlike etcd's hash, this store's hash does not depend on how far a compaction has progressed, so
    // --corrupt-check-time and CompactHashCheck use the same comparison.
    const periods = [
      ...(config.corruptCheckMs > 0 ? [config.corruptCheckMs] : []),
      ...(config.featureGates.CompactHashCheck ? [config.compactHashCheckMs] : []),
    ];
    const compareOnLeader = (): void => {
      if (replica.leadership.role === 'leader') void this.#compare();
    };
    this.#cancels = [
      clock.every(verifyMs, () => void this.#verify()),
      ...(periods.length === 0 ? [] : [clock.every(Math.min(...periods), compareOnLeader)]),
    ];
  }

  /** @throws {@link ClusterError} `corrupt` */
  async atStart(): Promise<void> {
    if (this.#parts.config.featureGates.InitialCorruptCheck) await this.#check.atStart();
  }

  /**
   * Compares with the other members in the background, because rolled-back or replaced data shows up after a restart.
   */
  afterStart(): void {
    if (this.#parts.config.corruptCheckMs > 0) void this.#compare();
  }

  close(): void {
    for (const cancel of this.#cancels) cancel();
  }

  /** Verifies the data file. If it is damaged, `Maintenance` stops the member through `onDamage`. */
  async #verify(): Promise<void> {
    const { replica, logger } = this.#parts;
    const began = performance.now();
    try {
      await replica.maintenance.verify();
      logger.info('verified the state on disk', {
        took: `${(performance.now() - began).toFixed(0)}ms`,
      });
    } catch (error) {
      logger.warn('failed to verify the state on disk', { error });
    }
  }

  async #compare(): Promise<void> {
    const { replica, logger } = this.#parts;
    if (this.#underWay || replica.state.members.list().length === 1) return;
    this.#underWay = true;
    try {
      await this.#check.now();
    } catch (error) {
      logger.warn('failed to compare data with other members', { error });
    } finally {
      this.#underWay = false;
    }
  }
}
