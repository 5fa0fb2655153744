import { engineNames } from '../../wizard/plan/values.js';
import { judge } from '../support/required-tools.js';
import { testTopic } from './run.js';
import { topics } from './table.js';

const tools = judge('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const engine of engineNames) for (const topic of topics) testTopic(tools, 'local', engine, topic);
