import { requires } from '../support/required-tools.ts';
import { testSequence } from './replay.ts';
import { writtenSequences } from './written.ts';

const { included, etcd } = writtenSequences;

for (const sequence of [...included, ...etcd])
  testSequence(requires('etcd', 'etcdctl', 'curl', 'openssl'), 'local', sequence);
