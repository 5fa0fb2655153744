import { judge } from '../support/required-tools.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

const { included, etcd } = writtenSequences;

for (const sequence of [...included, ...etcd])
  testSequence(judge('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
