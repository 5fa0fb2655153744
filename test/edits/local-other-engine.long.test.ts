// Each topic on the engine that it lacks in local.long.test.ts, which also undoes the rounds.

import { bothEngines } from '../support/engines.js';
import { requires } from '../support/required-tools.js';
import { testTopic } from './run.js';
import { localEngineOf, topics } from './table.js';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of topics)
  for (const engine of bothEngines) if (engine !== localEngineOf(topic)) testTopic(tools, 'local', engine, topic);
