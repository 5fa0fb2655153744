import type { Topic } from '../edits/row.js';
import { testTopic } from '../edits/run.js';
import { topics } from '../edits/table.js';
import { engineOfRow } from '../support/engines.js';
import { onServersWith } from './servers.js';

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');

/** The other topics only repeat edits/local.long.test.ts. */
const differsOnServers = ({ only, rounds }: Topic): boolean =>
  only === 'servers' || rounds.some(({ rows }) => rows.some((row) => row.only === 'servers'));

// Each topic has the other engine in edits/local.long.test.ts.
for (const [row, topic] of topics.entries())
  if (differsOnServers(topic)) testTopic(tools, 'servers', engineOfRow(row + 1), topic);
