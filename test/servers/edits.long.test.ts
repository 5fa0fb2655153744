import { engineNames } from '../../wizard/plan/values.js';
import { testTopic } from '../edits/run.js';
import { topics } from '../edits/table.js';
import { onServersWith } from './servers.js';

const tools = onServersWith('etcdctl', 'curl', 'openssl', 'ss');

for (const engine of engineNames) for (const topic of topics) testTopic(tools, 'servers', engine, topic);
