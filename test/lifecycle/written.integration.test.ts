import { requires } from '../support/required-tools.ts';
import { testSequence } from './replay.ts';
import { quickSequences } from './written.ts';

for (const sequence of Object.values(quickSequences))
  testSequence(requires('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
