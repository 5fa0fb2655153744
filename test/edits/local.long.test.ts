import { judge } from '../support/required-tools.js';
import { enginesOfRow } from '../support/size.js';
import { testTopic } from './run.js';
import { topics } from './table.js';

const tools = judge('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const [row, topic] of topics.entries())
  for (const engine of enginesOfRow(row)) testTopic(tools, 'local', engine, topic);
