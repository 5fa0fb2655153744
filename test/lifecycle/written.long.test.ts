import { requires } from '../support/required-tools.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

const { included, etcd } = writtenSequences;

for (const sequence of [...included, ...etcd])
  testSequence(requires('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
