// Each topic on the engine that it lacks in local.long.test.ts, which also undoes the rounds.

import { bothEngines } from '../support/engines.ts';
import { requires } from '../support/required-tools.ts';
import { testTopic } from './run.ts';
import { localEngineOf, topics } from './table.ts';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of topics)
  for (const engine of bothEngines) if (engine !== localEngineOf(topic)) testTopic(tools, 'local', engine, topic);
