import { bothEngines, engineOfRow } from '../support/engines.js';
import { requires } from '../support/required-tools.js';
import type { Topic } from './row.js';
import { testTopic } from './run.js';
import { topics } from './table.js';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

const differsByEngine = ({ rounds }: Topic): boolean =>
  rounds.some(({ rows }) => rows.some(({ only }) => only === 'etcd' || only === 'included'));

for (const [row, topic] of topics.entries()) {
  const engines = differsByEngine(topic) ? bothEngines : [engineOfRow(row)];
  for (const engine of engines) testTopic(tools, 'local', engine, topic);
}
