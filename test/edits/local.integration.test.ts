// The part of the table that fits into CI's time. local.long.test.ts runs all of it.

import { judge } from '../support/required-tools.js';
import { accessTopic } from './rows/access.js';
import { certificatesTopic } from './rows/certificates.js';
import { clusterTopic } from './rows/cluster.js';
import { membersTopic } from './rows/members.js';
import { testTopic } from './run.js';

const tools = judge('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

for (const topic of [clusterTopic, membersTopic, certificatesTopic]) testTopic(tools, 'local', 'etcd', topic);
testTopic(tools, 'local', 'included', accessTopic);
