import { requires } from '../support/required-tools.js';
import { testTopic } from './run.js';
import { localEngineOf, topics } from './table.js';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of topics) testTopic(tools, 'local', localEngineOf(topic), topic, { undoes: true });
