// Observes a cluster for the recovery planner. Changes nothing.

import assert from 'node:assert';
import { readAbandonedHosts } from '../../dir/abandoned-hosts.ts';
import { readRestoreRecord } from '../../dir/restore-record.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import {
  type LiveCluster,
  type MemberState,
  namesOf,
  type ObservedCluster,
} from '../../members/rollout/recovery/model.ts';
import type { DataFacts } from '../../members/runtime/data-facts.ts';
import type { MemberDataAccess, MemberFacts } from '../../members/runtime/driver.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { clientUrl, type Member, peerUrl, quorumSize } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { again, poll } from '../../util/poll.ts';
import { findExpiredCertificates } from './expired.ts';
import { addressOf, findLiveClusters, toListedMember } from './live-clusters.ts';
import { readStoredData } from './stored-data.ts';

/** How long to wait for a leader, because running members may be starting or in an election. */
const settleTimeoutMs = 8_000;
const pollMs = 500;

export interface InspectedMember extends DataFacts {
  readonly member: Member;
  readonly present: Member;
  readonly isRunning: boolean;
}

interface Inspection {
  readonly members: readonly InspectedMember[];
  /** Access to the members' data. Undefined if another tool starts the members. */
  readonly data: MemberDataAccess | undefined;
}

export async function inspectMembers(workspace: Workspace, members: readonly Member[]): Promise<Inspection> {
  const { dirState, runtime } = workspace;
  if ((await runtime.driver.manager(dirState)) === 'user')
    return {
      members: members.map((member) => ({ member, present: member, isRunning: false, state: 'unreachable' })),
      data: undefined,
    };
  const driver = await openRollout(workspace, { members, scopes: new Set() });
  assert(driver.kind !== 'kubeadm', 'Quorate recovers only its own members');
  const { data } = driver;
  const inspect = async ({ member, present, host, failure }: MemberFacts): Promise<InspectedMember> => ({
    member,
    present,
    isRunning: host?.isRunning === true,
    ...(failure === undefined
      ? await data.inspect(member.name)
      : {
          state: 'unreachable',
          why: failure.message.replace(`${member.name}: `, ''),
          hint: failure.hint,
          hasChangedKey: failure.details.hasChangedKey === true,
        }),
  });
  return { members: await mapConcurrent(await driver.inspect(), inspect), data };
}

export class ClusterObserver {
  readonly #workspace: Workspace;
  #inspection: Inspection = { members: [], data: undefined };
  #otherAddresses: readonly Member[] = [];

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
  }

  async observe(): Promise<ObservedCluster> {
    const workspace = this.#workspace;
    const { plan, dir, dirState, now } = workspace;
    this.#inspection = await inspectMembers(workspace, plan.members);
    const { members, data } = this.#inspection;
    const abandoned = await readAbandonedHosts(plan, dirState, now());
    this.#otherAddresses = abandoned;
    const reachable = members.filter(({ state }) => state !== 'unreachable').map(({ present }) => present);
    const expired = data === undefined ? [] : await findExpiredCertificates(workspace, reachable);
    const clusters = expired.length > 0 ? [] : await this.#settledClusters();
    const serving = clusters.flatMap((cluster) => namesOf(cluster.serving));
    return {
      members: members.map(
        ({ member, present, isRunning, ...facts }): MemberState =>
          serving.includes(member.name)
            ? {
                ...(facts.state === 'unreachable' ? facts : { state: 'present' }),
                name: member.name,
                peerUrl: peerUrl(present),
              }
            : { ...facts, name: member.name, peerUrl: peerUrl(member) },
      ),
      clusters,
      control: data === undefined ? 'none' : data.canForceNewCluster ? 'full' : 'restart',
      expired,
      abandoned: abandoned.map(peerUrl),
      isRestoring: await isReplacingData(dir),
      mustRaiseRevision: (await readRestoreRecord(dirState))?.revisionPending === true,
    };
  }

  #clusters(): Promise<readonly LiveCluster[]> {
    return findLiveClusters(
      this.#workspace,
      this.#inspection.members.map(({ present }) => present),
      this.#otherAddresses,
    );
  }

  async #settledClusters(): Promise<readonly LiveCluster[]> {
    const { signal, report } = this.#workspace;
    const { members } = this.#inspection;
    const running = members.filter(
      ({ isRunning, state, why }) => isRunning && state === 'present' && why === undefined,
    );
    const mayHaveQuorum = running.length >= quorumSize(members.length);
    return poll({ intervalMs: pollMs, timeoutMs: settleTimeoutMs, signal }, async (isLate) => {
      const clusters = await this.#clusters();
      const serving = clusters.filter((cluster) => cluster.serving.length > 0);
      // While the leader changes, the members of one cluster may report different leaders.
      const isSettled = serving.length === 1 || (serving.length === 0 && !mayHaveQuorum);
      if (isSettled || isLate()) return clusters;
      report.progress('waiting for a leader');
      return again;
    });
  }

  /**
   * Adds the named members' stored data to the observation. It also looks for clusters at any new addresses in that
   * data.
   */
  async readData(observed: ObservedCluster, names: readonly string[]): Promise<ObservedCluster> {
    const known = this.#otherAddresses.length;
    const members: MemberState[] = [];
    // Read one member at a time, because each needs twice the size of its data in DIR.
    for (const member of observed.members)
      members.push(names.includes(member.name) ? await this.#withData(member) : member);
    // Query the clusters again if there are any, because a serving member's revision has to be read after the data that
    // it is compared with.
    const isCurrent = this.#otherAddresses.length === known && observed.clusters.length === 0;
    return { ...observed, members, clusters: isCurrent ? observed.clusters : await this.#clusters() };
  }

  async #withData(member: MemberState): Promise<MemberState> {
    const { plan, signal, report } = this.#workspace;
    const { data } = this.#inspection;
    assert(data, 'the data of unmanaged members is not read');
    report.progress(`reading the data of ${member.name}`);
    try {
      const stored = await readStoredData(this.#workspace, (folder) => data.copy(member.name, folder));
      const known = [...plan.members, ...this.#otherAddresses].map(clientUrl);
      this.#otherAddresses = [
        ...this.#otherAddresses,
        ...stored.members.flatMap(addressOf).filter((each) => !known.includes(clientUrl(each))),
      ];
      // A restore with etcdctl 3.4 keeps the snapshot's members beside the new ones.
      const listed = stored.members.map(toListedMember);
      const planned = listed.filter((entry) => plan.members.some((each) => peerUrl(each) === entry.peerUrl));
      const members = [
        ...new Map([...listed, ...planned].map((entry) => [entry.name || entry.peerUrl, entry])).values(),
      ];
      return { ...member, stored: { ...stored, members } };
    } catch (error) {
      signal.throwIfAborted();
      return { ...member, stored: 'unreadable', why: member.why ?? (error as Error).message };
    }
  }
}
