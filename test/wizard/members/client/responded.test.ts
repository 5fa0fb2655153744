// Every way in which a request can fail, and whether it shows that a server is running.

import { Metadata, type ServiceError, status } from '@grpc/grpc-js';
import test from 'ava';
import { parseEndpoint } from '../../../../cluster/client/endpoint.ts';
import { fromGrpcError, hasServerResponded, type RemoteEnd } from '../../../../cluster/client/failure.ts';
import { statusFailureFinding } from '../../../../wizard/doctor/members.ts';
import { toMemberReport } from '../../../../wizard/operations/health/member-reports.ts';
import { etcdErrors } from './etcd-errors.ts';

interface Failure extends RemoteEnd {
  readonly code: status;
  readonly details: string;
  readonly endpoint?: string;
}

/** What the client, `status` and `doctor` conclude: for each, whether the server has responded. */
function verdictsOn({ code, details, endpoint = 'https://127.0.0.1:2379', ...remote }: Failure): boolean[] {
  const cause: ServiceError = Object.assign(new Error(details), { code, details, metadata: new Metadata() });
  const error = fromGrpcError(cause, parseEndpoint(endpoint, true), 5000, remote);
  return [
    hasServerResponded(error),
    toMemberReport({ name: 'm1', endpoint, pid: undefined }, { error }).state !== 'unreachable',
    statusFailureFinding({ endpoint, error }).code !== 'unreachable',
  ];
}

const notConnected = (reason: string): Failure => ({
  code: status.UNAVAILABLE,
  details: `No connection established. Last error: Error: ${reason}. Resolution note: `,
});

/** RFC 8446 6, without close_notify. */
const tlsAlerts = [
  10, 20, 22, 40, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 70, 71, 80, 86, 90, 109, 110, 112, 113, 115, 116, 120,
];

const closings = [
  'read ECONNRESET',
  'write EPIPE',
  'Client network socket disconnected before secure TLS connection was established',
  'Failed to connect',
];

const responses: Readonly<Record<string, readonly Failure[]>> = {
  "etcd's errors": Object.entries(etcdErrors).flatMap(([name, texts]) =>
    texts.map((text) => ({ code: status[name as keyof typeof etcdErrors], details: `etcdserver: ${text}` })),
  ),
  // A deadline expires on both sides at once, so the server's own report of it says no more than a timeout.
  'other gRPC statuses': Array.from({ length: 16 }, (_, at): status => at + 1)
    .filter((code) => code !== status.DEADLINE_EXCEEDED)
    .map((code) => ({ code, details: code === status.UNAVAILABLE ? 'etcdserver: a new error' : 'any text' })),
  'TLS alerts': tlsAlerts.map((number) =>
    notConnected(`error:0A000412:SSL routines:ssl3_read_bytes:tls alert:rec_layer_s3.c:916:SSL alert number ${number}`),
  ),
  "objections to the server's certificate": [
    'unable to verify the first certificate',
    'unable to get local issuer certificate',
    'self-signed certificate in certificate chain',
    'certificate signature failure',
    'certificate has expired',
    'certificate is not yet valid',
    'unsupported certificate purpose',
    'invalid CA certificate',
    'path length constraint exceeded',
    'permitted subtree violation',
    'unhandled critical extension',
    'CA signature digest algorithm too weak',
    "Error [ERR_TLS_CERT_ALTNAME_INVALID]: Hostname/IP does not match certificate's altnames",
  ].map(notConnected),
  'mismatched protocols': [
    notConnected('error:0A00010B:SSL routines:tls_validate_record_header:wrong version number'),
    { ...notConnected('Protocol error'), endpoint: 'http://127.0.0.1:2379' },
  ],
  'direct connections that the server closes': closings.map((reason) => ({ ...notConnected(reason), isDirect: true })),
  "connections that close after the server's certificate": closings.map((reason) => ({
    ...notConnected(reason),
    hasPresented: true,
  })),
};

const silences: Readonly<Record<string, readonly Failure[]>> = {
  'network errors': ['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ETIMEDOUT', 'EADDRNOTAVAIL'].map((code) => ({
    ...notConnected(`connect ${code} 127.0.0.1:2379`),
    isDirect: true,
  })),
  'unknown host names': [{ code: status.UNAVAILABLE, details: 'Name resolution failed for target dns:m1:2379' }],
  timeouts: [
    { code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded after 5.000s,Waiting for LB pick' },
    { code: status.DEADLINE_EXCEEDED, details: 'Deadline exceeded after 5.000s,remote_addr=127.0.0.1:2379' },
  ],
  'connections that a tunnel closes': closings.map(notConnected),
  'connections that break during a request': [
    { code: status.UNAVAILABLE, details: 'Connection dropped', hasPresented: true },
    { code: status.CANCELLED, details: 'Call cancelled', hasPresented: true },
  ],
};

for (const [kind, failures] of Object.entries(responses))
  test(`${kind} show that the server is reachable`, (t) => {
    for (const failure of failures) t.deepEqual(verdictsOn(failure), [true, true, true], failure.details);
  });

for (const [kind, failures] of Object.entries(silences))
  test(`${kind} leave the server unreachable`, (t) => {
    for (const failure of failures) t.deepEqual(verdictsOn(failure), [false, false, false], failure.details);
  });
