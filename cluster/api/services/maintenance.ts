import { alarmNumber, alarmOfNumber } from '../../alarms/alarms.ts';
import { ClusterError, toGrpcStatus } from '../../errors.ts';
import { storageVersion } from '../../maintenance/index.ts';
import { formatHexId, type MemberId, noMember, revision } from '../../numbers.ts';
import type { Alarm } from '../../operations/action.ts';
import { bigIntToLong, int64ToNumber, toMemberId } from '../../wire/fields.ts';
import { etcdserverpb } from '../../wire/generated/messages.js';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import type { maintenanceMethods } from '../../wire/services.ts';
import type { CallContext, Handlers, StreamHandler } from '../context.ts';
import type { ApiState } from '../state.ts';
import { clusterVersion, etcdVersion, parseDowngradeTarget } from '../version.ts';
import type { RequestRunner } from './request-runner.ts';

type Served = 'status' | 'alarm' | 'defragment' | 'moveLeader' | 'downgrade';

const { AlarmAction } = etcdserverpb.AlarmRequest;
const { DowngradeAction } = etcdserverpb.DowngradeRequest;
const noLeader = toGrpcStatus(new ClusterError('no-leader', 'no leader')).text;

const alarmMessage = ({ member, alarm }: Alarm) => ({ memberID: bigIntToLong(member), alarm: alarmNumber(alarm) });

/** Formats an alarm like Go, including the trailing space. */
const alarmText = ({ member, alarm }: Alarm): string =>
  `memberID:${member} alarm:${etcdserverpb.AlarmType[alarmNumber(alarm)]} `;

/** Problems of this member or its cluster, shown by `etcdctl endpoint status`. */
const errorsOf = ({ alarms }: ApiState, leader: MemberId): string[] => [
  ...(leader === noMember ? [noLeader] : []),
  ...alarms.list().map(alarmText),
];

/** Implements etcdserverpb.Maintenance. */
export function maintenanceHandlers(runner: RequestRunner): Handlers<typeof maintenanceMethods, Served> {
  const { state } = runner;
  const { consensus, members, alarms, permissions, downgrade } = state;
  /** The permission is checked here as well as in the applier, because alarms that members raise have no user. */
  async function changeAlarm(change: 'activate' | 'disarm', request: etcdserverpb.AlarmRequest, context: CallContext) {
    await runner.checkAdmin(context);
    const alarm = alarmOfNumber(request.alarm);
    if (alarm === undefined) return { header: runner.header(), alarms: [] };
    const action = { kind: 'alarm', change, member: toMemberId(request.memberID), alarm } as const;
    const { result, header } = await runner.propose(action, 'alarms', context);
    return { header, alarms: result.alarms.map(alarmMessage) };
  }

  /** @throws {@link ClusterError} `wrong-downgrade-version`, `invalid-downgrade-target`, `downgrade-in-process` */
  async function checkDowngrade(version: string): Promise<string> {
    const target = parseDowngradeTarget(version);
    await consensus.linearize();
    if (downgrade.target === undefined) return target;
    throw new ClusterError('downgrade-in-process', `the cluster is already being downgraded to ${downgrade.target}`);
  }

  return {
    /** Reports this member's own view, without waiting for the others. */
    async status(_, context) {
      await runner.checkAuthenticated(context);
      const { memberId: id, leader, term, commitIndex, appliedIndex } = consensus.status();
      const { target } = downgrade;
      const { storage } = state;
      return {
        header: runner.header(),
        version: etcdVersion,
        storageVersion: etcdVersion,
        dbSize: storage.size(),
        dbSizeInUse: storage.sizeInUse(),
        dbSizeQuota: storage.quota ?? -1,
        leader: bigIntToLong(leader),
        raftTerm: term,
        raftIndex: commitIndex,
        raftAppliedIndex: appliedIndex,
        isLearner: members.member(id)?.isLearner ?? false,
        errors: errorsOf(state, leader),
        downgradeInfo: { enabled: target !== undefined, targetVersion: target ?? '' },
      };
    },

    async alarm(request, context) {
      switch (request.action) {
        case AlarmAction.GET:
          return runner.readLinearized(context, (caller) => {
            permissions.checkAuthenticated(caller);
            return { header: runner.header(), alarms: alarms.list(alarmOfNumber(request.alarm)).map(alarmMessage) };
          });
        case AlarmAction.ACTIVATE:
          return changeAlarm('activate', request, context);
        case AlarmAction.DEACTIVATE:
          return changeAlarm('disarm', request, context);
        default:
          throw new ClusterError('invalid-argument', `unknown alarm action ${request.action}`);
      }
    },

    /** As in etcd, the responses of `defragment` and `moveLeader` have no header. */
    async defragment(_, context) {
      await runner.checkAdmin(context);
      // A pending compaction finishes first, or the copy would contain the rows that it has yet to remove. The wait
      // continues after the call has ended, because the caller's timeout is often shorter.
      await state.compactionDone();
      await state.storage.defragment();
      return {};
    },

    async moveLeader({ targetID }, context) {
      await runner.checkAdmin(context);
      const { memberId: id, leader } = consensus.status();
      if (leader !== id) throw new ClusterError('not-leader', 'only the leader can transfer leadership');
      const to = toMemberId(targetID);
      if (members.member(to)?.isLearner !== false) {
        throw new ClusterError('bad-leader-transferee', `member ${formatHexId(to)} is not a voter`, {
          to: formatHexId(to),
        });
      }
      await consensus.moveLeader(to, context.signal);
      return {};
    },

    async downgrade({ action, version }, context) {
      await runner.checkAdmin(context);
      if (action === DowngradeAction.VALIDATE) await checkDowngrade(version);
      else if (action === DowngradeAction.ENABLE) {
        await runner.change({ kind: 'downgrade', target: await checkDowngrade(version) }, context);
      } else if (action === DowngradeAction.CANCEL)
        await runner.change({ kind: 'downgrade', target: undefined }, context);
      else throw new ClusterError('invalid-argument', `unknown downgrade action ${action}`);
      return { header: runner.header(), version: clusterVersion };
    },
  };
}

type Methods = typeof maintenanceMethods;

/** The methods of etcdserverpb.Maintenance that read the whole state, which takes time. Only for root. */
export function checksumHandlers(runner: RequestRunner): Handlers<Methods, 'hash' | 'hashKV'> {
  const { maintenance } = runner.state;
  return {
    async hash(_, context) {
      await runner.checkAdmin(context);
      return { header: runner.header(), hash: await maintenance.hash(context.signal) };
    },

    /** As in etcd, the compact revision is -1 when nothing was ever compacted. */
    async hashKV(request, context) {
      await runner.checkAdmin(context);
      const { hash, ...keys } = await maintenance.hashKeys(revision(int64ToNumber(request.revision)), context.signal);
      const { latest, compacted = -1 } = keys;
      return { header: runner.header(latest), hash, compactRevision: compacted, hashRevision: keys.revision };
    },
  };
}

/**
 * Streams the whole state as a file that etcd's tools can restore. As in etcd, the responses have no header. The state
 * is first copied to disk, so that a slow client delays no other work.
 */
export const snapshotHandler = (
  runner: RequestRunner,
): StreamHandler<RequestOf<Methods['snapshot']>, ResponseOf<Methods['snapshot']>> =>
  async function* snapshot(_, context) {
    await runner.checkAdmin(context);
    const file = await runner.state.maintenance.snapshot(context.signal);
    try {
      let remaining = file.bytes;
      for await (const blob of file.chunks()) {
        remaining = Math.max(0, remaining - blob.length);
        yield { remainingBytes: remaining, blob, version: storageVersion };
      }
    } finally {
      await file.close();
    }
  };
