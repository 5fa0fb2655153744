import { judge } from '../support/required-tools.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

for (const sequence of writtenSequences.etcd.slice(0, 1))
  testSequence(judge('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
