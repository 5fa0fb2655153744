import { requires } from '../support/required-tools.js';
import { testSequence } from './replay.js';
import { quickSequences } from './written.js';

for (const sequence of Object.values(quickSequences))
  testSequence(requires('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
