// The part of the table that fits into CI's time. local.long.test.ts runs all of it.

import { judge } from '../support/required-tools.js';
import { accessTopic } from './rows/access.js';
import { testTopic } from './run.js';

const tools = judge('etcd', 'etcdctl', 'curl', 'openssl', 'ss');

testTopic(tools, 'local', 'included', accessTopic);
