import { testTopic } from '../edits/run.js';
import { topics } from '../edits/table.js';
import { enginesOfRow } from '../support/size.js';
import { onServersWith } from './servers.js';

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');

// Each topic has the other engine in edits/local.long.test.ts.
for (const [row, topic] of topics.entries())
  for (const engine of enginesOfRow(row + 1)) testTopic(tools, 'servers', engine, topic);
