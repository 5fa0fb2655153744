// Reports a failed connection once, by its cause. The TLS checks, the client's certificate and the requests all show
// it.

import type { Finding } from '#pki';
import { parseEndpoints } from '../certificates/verify/endpoints.ts';
import { endpointText } from '../certificates/verify/live.ts';
import { type DoctorCode, type DoctorFinding, doctorSkippedFinding, withHint } from './finding.ts';

export const isOfOtherCa = ({ code }: Finding | DoctorFinding): boolean =>
  code === 'wrong-authority' || code === 'chain-incomplete';

/** Errors with which connections still work. */
const harmlessToClients: readonly DoctorCode[] = ['nameless-let-in', 'old-protocol', 'clock-differs'];

const isError = ({ severity }: DoctorFinding): boolean => severity === 'error';

export const isFailedRequest = ({ code }: DoctorFinding): boolean =>
  code === 'unreachable' || code === 'handshake-failed';

/** HOST:PORT, as the TLS checks name an endpoint. */
const addressOf = (url: string): string | undefined =>
  url.startsWith('https:') ? parseEndpoints(url).map(endpointText)[0] : undefined;

export interface ConnectionFindings {
  readonly ofServers: readonly DoctorFinding[];
  /** Of the client certificate, verified with the CA of the servers. */
  readonly ofClient: readonly DoctorFinding[];
  readonly ofRequests: readonly DoctorFinding[];
}

/** Members may trust another CA for clients than the one that signed their own certificates: only they can tell. */
function withoutClientChain({ ofServers, ofClient, ofRequests }: ConnectionFindings): ConnectionFindings {
  const foreign = ofClient.find(isOfOtherCa);
  if (foreign === undefined) return { ofServers, ofClient, ofRequests };
  const hint = "use a client certificate of a CA in the member's --trusted-ca-file";
  return {
    ofServers: ofServers.map((each) => (each.code === 'refused' ? withHint(each, hint) : each)),
    ofClient: [
      ...ofClient.filter((each) => !isOfOtherCa(each)),
      doctorSkippedFinding(foreign.where, 'its chain', 'its CA is not in --cacert'),
    ],
    ofRequests,
  };
}

export function withOneErrorPerCause(given: ConnectionFindings): DoctorFinding[] {
  const { ofServers, ofClient, ofRequests } = withoutClientChain(given);
  const failures = ofRequests.filter(isFailedRequest);
  const failedAddresses = failures.map(({ where }) => addressOf(where));
  // Only some clients reject such a certificate, but this one does.
  const rated = ofServers.map((each): DoctorFinding => {
    const isCause = each.code === 'same-subject' && failedAddresses.includes(each.where);
    return isCause ? { ...each, severity: 'error' } : each;
  });
  const causes = rated.filter((each) => isError(each) && !harmlessToClients.includes(each.code));
  const isExplained = (failure: DoctorFinding): boolean =>
    causes.some(
      ({ code, where }) =>
        where === addressOf(failure.where) || (code === 'authority-expired' && failure.code === 'handshake-failed'),
    );
  const hasClientError = ofClient.some(isError);
  return [
    ...ofClient,
    ...rated.filter(({ code }) => !(hasClientError && code === 'refused')),
    ...ofRequests.filter((each) => !(isFailedRequest(each) && isExplained(each))),
  ];
}
