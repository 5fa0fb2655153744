import { onServers } from '../servers/servers.js';
import { testSequence } from './replay.js';
import { writtenSequences } from './written.js';

// written-servers-portal.test.ts has the others: together they would come close to the time limit of a file.
for (const sequence of writtenSequences.servers.slice(0, 1)) testSequence(onServers, 'servers', sequence);
