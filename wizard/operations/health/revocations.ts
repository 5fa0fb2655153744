// Revocations that a member does not enforce. Pure.

import {
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
} from '../../doctor/finding.js';
import { isAccepted } from '../../probes/revocations.js';
import { summarizeVerifications } from '../../probes/verification.js';
import { type Health, ifReadable } from './health.js';

const code = 'revocation-not-enforced';

export function revocationProblems({ cluster }: Health): DoctorFinding[] {
  const open = (ifReadable(cluster)?.revocations ?? []).filter(
    (each) => each.outcome !== 'confirmed' || isAccepted(each),
  );
  return summarizeVerifications(open).map((summary) => {
    if (summary.outcome === 'refuted') return doctorErrorFinding(code, 'the cluster', summary.text, summary.hint);
    if (summary.outcome === 'unverified') return doctorAdvisoryFinding(code, 'the cluster', summary.text);
    return doctorInfoFinding(code, 'the cluster', summary.text, 'do not create a user with that name');
  });
}
