// Compares the members' versions of etcd with the table of its flaws.

import { etcdFlawsDate, versionWarnings } from '../members/engine/etcd-flaws.ts';
import { type DoctorFinding, doctorAdvisoryFinding, doctorErrorFinding, doctorInfoFinding } from './finding.ts';

const maxTableAgeMonths = 6;

function isTableOld(now: Date): boolean {
  const limit = new Date(etcdFlawsDate);
  limit.setUTCMonth(limit.getUTCMonth() + maxTableAgeMonths);
  return now >= limit;
}

/** The warning does not affect the exit code, because a later release of Quorate may not exist. */
function tableFinding(versions: readonly string[], now: Date): DoctorFinding {
  const what = `etcd ${versions.join(', ')} has none of the flaws that Quorate knows as of ${etcdFlawsDate}`;
  if (!isTableOld(now)) return doctorInfoFinding('flaws-dated', 'the cluster', what);
  const hint = 'upgrade Quorate, or run the latest patch release of etcd';
  return doctorAdvisoryFinding('flaws-dated', 'the cluster', `${what}, which is over six months ago`, hint);
}

/** Reports the flawed versions, or else how recent that verdict is. */
export function flawFindings(versions: readonly string[], now: Date): DoctorFinding[] {
  const distinct = [...new Set(versions)];
  const flaws = distinct
    .flatMap(versionWarnings)
    .map(({ what, hint }) => doctorErrorFinding('version-flawed', 'the cluster', what, hint));
  return flaws.length > 0 || distinct.length === 0 ? flaws : [tableFinding(distinct, now)];
}
