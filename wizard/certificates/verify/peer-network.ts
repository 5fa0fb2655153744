import { hasPeerNetwork, type Member, peerEndpoint } from '../../plan/plan.ts';
import { endpointText } from './live.ts';
import type { VerificationResult } from './verify.ts';

/** This machine need not have a route to the members' own network, so a failed connection shows nothing. */
export function skipUnreachablePeers(
  results: readonly VerificationResult[],
  members: readonly Member[],
): VerificationResult[] {
  const separate = members.filter(hasPeerNetwork).map((member) => endpointText(peerEndpoint(member)));
  return results.map((result) => {
    const { where, findings } = result;
    if (!separate.includes(where) || !findings.some(({ code }) => code === 'unreachable')) return result;
    const why = "this machine can't reach it on the peer network";
    return { ...result, findings: [], skipped: [{ where, check: 'the peer certificate that it presents', why }] };
  });
}
