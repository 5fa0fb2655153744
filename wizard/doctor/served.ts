import { endpointText } from '../certificates/verify/live.ts';
import { skipUnreachablePeers } from '../certificates/verify/peer-network.ts';
import type { VerificationResult } from '../certificates/verify/verify.ts';
import { type Member, peerEndpoint } from '../plan/plan.ts';
import { type DoctorFinding, doctorErrorFinding, toDoctorFindings } from './finding.ts';

/**
 * The findings of the TLS checks of members. A failed connection is reported for the port, not for its certificate.
 * @param isManaged - whether `quorate recover` can inspect the members' disks and logs
 */
export function servedFindings(
  results: readonly VerificationResult[],
  members: readonly Member[],
  isManaged: boolean,
): DoctorFinding[] {
  const failures = results.flatMap(({ findings }) => findings.filter(({ code }) => code === 'unreachable'));
  return skipUnreachablePeers(results, members).flatMap((result) => {
    const failure = result.findings.find(({ code }) => code === 'unreachable');
    const member = members.find((each) => [clientAddress(each), peerAddress(each)].includes(result.where));
    if (failure === undefined || member === undefined) return toDoctorFindings([result]);
    const port = result.where === clientAddress(member) ? 'client' : 'peer';
    // A firewall may open the peer port to members only.
    const isDown = failures.some(({ path }) => path === clientAddress(member));
    const hint = isDown && isManaged ? [{ command: ['recover', '--dry-run'] }] : undefined;
    return doctorErrorFinding('unreachable', result.where, `${port} port of ${member.name}: ${failure.message}`, hint);
  });
}

const clientAddress = ({ host, clientPort: port }: Member): string => endpointText({ host, port });
const peerAddress = (member: Member): string => endpointText(peerEndpoint(member));
