import test from 'ava';
import { isGatewayDisconnected } from '../../../wizard/access/probes/gateway-request.ts';

const unavailable = (message: string): string => JSON.stringify({ code: 14, message });

// What etcd 3.4.23 and 3.5.16 answered, with a server certificate that lacks clientAuth.
for (const message of [
  'connection closed',
  'connection error: desc = "error reading server preface: remote error: tls: bad certificate"',
  'write tcp 127.0.0.1:40112->127.0.0.1:2379: write: connection reset by peer',
])
  test(`the gateway has not reached its member: ${message}`, (t) => {
    t.true(isGatewayDisconnected(unavailable(message)));
  });

for (const [source, body] of [
  ['a member without a leader', unavailable('etcdserver: no leader')],
  ['a member that lost its leader', unavailable('etcdserver: request timed out, possibly due to connection lost')],
  ['a load balancer', '<html><body><h1>503 Service Unavailable</h1>connection error</body></html>'],
] as const)
  test(`an error from ${source} is not blamed on the gateway`, (t) => {
    t.false(isGatewayDisconnected(body));
  });
