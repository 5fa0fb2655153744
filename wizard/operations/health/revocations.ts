// Revocations that a member does not enforce. Pure.

import { summarizeVerifications, type Verification } from '../../access/probes/verification.ts';
import { type DoctorFinding, doctorAdvisoryFinding, doctorErrorFinding } from '../../doctor/finding.ts';
import { type Health, ifReadable } from './health.ts';

const code = 'revocation-not-enforced';

/**
 * Whether a verification is a problem: it is unconfirmed, or the revoked certificate still connects. A member that asks
 * for no client certificates is not a problem, because a revoked certificate makes no difference there.
 */
const isProblem = ({ claim, outcome }: Verification): boolean =>
  outcome !== 'confirmed' || claim === 'certificate-unusable';

export function revocationProblems({ cluster }: Health): DoctorFinding[] {
  const { revocations = [], enforcement } = ifReadable(cluster) ?? {};
  return summarizeVerifications(revocations.filter(isProblem)).map((summary) => {
    if (summary.outcome === 'refuted') return doctorErrorFinding(code, 'the cluster', summary.text, summary.hint);
    return doctorAdvisoryFinding(code, 'the cluster', summary.text, enforcement);
  });
}
