// The topics whose edits reach the members, on the engine that they lack in local.long.test.ts. The others use the
// store only through the one client.

import { bothEngines } from '../support/engines.ts';
import { requires } from '../support/required-tools.ts';
import { authorityTopic } from './rows/authority.ts';
import { certificatesTopic } from './rows/certificates.ts';
import { clusterTopic } from './rows/cluster.ts';
import { membersTopic } from './rows/members.ts';
import { upkeepTopic } from './rows/upkeep.ts';
import { testTopic } from './run.ts';
import { localEngineOf } from './table.ts';

const tools = requires('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of [clusterTopic, membersTopic, certificatesTopic, authorityTopic, upkeepTopic])
  for (const engine of bothEngines) if (engine !== localEngineOf(topic)) testTopic(tools, 'local', engine, topic);
