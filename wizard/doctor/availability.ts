// What the members' responses say about the cluster, for `status` and `doctor`. Pure.

import { alarmTexts } from '../members/client/maintenance.ts';
import type { Hint } from '../util/errors/hints.ts';
import { type DoctorFinding, doctorErrorFinding } from './finding.ts';

export interface MemberAvailability {
  /** Its name, or else its endpoint. */
  readonly where: string;
  readonly lacksLeader: boolean;
  readonly alarms: readonly (keyof typeof alarmTexts)[];
}

const alarmRemedies = {
  CORRUPT: 'find the member that differs with etcdctl endpoint hashkv --cluster, and replace it',
  NOSPACE: 'quorate compact and quorate defrag with the same options, then etcdctl alarm disarm',
} as const;

/** @param repair - replaces the advice for a cluster without a plan */
export function availabilityFindings(members: readonly MemberAvailability[], repair?: Hint): DoctorFinding[] {
  const leaderless = members.filter(({ lacksLeader }) => lacksLeader);
  const kinds = [...new Set(members.flatMap(({ alarms }) => alarms))];
  return [
    ...leaderless.map(({ where }) => doctorErrorFinding('no-leader', where, 'no leader', repair)),
    ...kinds.map((kind) =>
      doctorErrorFinding(
        'alarm-raised',
        'the cluster',
        `alarm ${kind}: ${alarmTexts[kind]}`,
        repair ?? alarmRemedies[kind],
      ),
    ),
  ];
}
