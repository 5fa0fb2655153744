import { onServersWith } from '../servers/servers.ts';
import { testSequence } from './replay.ts';
import { writtenSequences } from './written.ts';

for (const sequence of writtenSequences.servers) testSequence(onServersWith('git', 'etcd-3.5'), 'servers', sequence);
