import { requires } from '../support/required-tools.ts';
import { testTopic } from './run.ts';
import { localEngineOf, topics } from './table.ts';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of topics) testTopic(tools, 'local', localEngineOf(topic), topic, { undoes: true });
