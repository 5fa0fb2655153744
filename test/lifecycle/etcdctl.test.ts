// Lines of etcdctl 3.4 that depend on timing, so that etcdctl.integration.test.ts can't provoke them.

import test from 'ava';
import { showsRefusal } from '../support/etcdctl.ts';

const failure = (cause: string): string =>
  `grpc: addrConn.createTransport failed to connect to {10.0.0.1:2379 <nil>}. Err: ${cause}. Reconnecting...\n`;
const inTransport = (cause: string): string => failure(`connection error: desc = "transport: ${cause}"`);
const closed = 'use of closed network connection';

const logs: Record<string, readonly [log: string, isRefusal: boolean]> = {
  "the member closes before the client's preface": [inTransport(`failed to write client preface: ${closed}`), true],
  "the member closes before the client's settings": [failure(closed), true],
  'etcdctl abandons the handshake': [inTransport(`authentication handshake failed: read tcp: ${closed}`), false],
  'etcdctl gives up': [`Channel Connectivity change to SHUTDOWN\n${failure(closed)}`, false],
};

for (const [title, [log, isRefusal]] of Object.entries(logs))
  test(`a closed connection is ${isRefusal ? 'a' : 'no'} refusal if ${title}`, (t) => {
    t.is(showsRefusal(log), isRefusal);
  });
