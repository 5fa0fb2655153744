import { onServers } from '../servers/servers.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

for (const sequence of writtenSequences.servers) testSequence(onServers, 'servers', sequence);
