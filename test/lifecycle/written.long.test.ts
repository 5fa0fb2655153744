import { onServers } from '../servers/servers.js';
import { judge } from '../support/required-tools.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

const { included, etcd, servers } = writtenSequences;

for (const sequence of [...included.slice(1), ...etcd.slice(1)])
  testSequence(judge('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
for (const sequence of servers.slice(1)) testSequence(onServers, 'servers', sequence);
