import { onServers } from '../servers/servers.ts';
import { testSequence } from './replay.ts';
import { writtenSequences } from './written.ts';

for (const sequence of writtenSequences.servers) testSequence(onServers, 'servers', sequence);
