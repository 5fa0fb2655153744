import type { Topic } from '../edits/row.ts';
import { testTopic } from '../edits/run.ts';
import { topics } from '../edits/table.ts';
import { engineOfRow } from '../support/engines.ts';
import { onServersWith } from './servers.ts';

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');

/** The other topics only repeat edits/local.long.test.ts. */
const differsOnServers = ({ only, rounds }: Topic): boolean =>
  only === 'servers' || rounds.some(({ rows }) => rows.some((row) => row.only === 'servers'));

// Each topic has the other engine in edits/local.long.test.ts.
for (const [row, topic] of topics.entries())
  if (differsOnServers(topic)) testTopic(tools, 'servers', engineOfRow(row + 1), topic);
