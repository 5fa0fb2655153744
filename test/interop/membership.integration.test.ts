// Needs its own process: its members would keep running during the tests of other files.

import { requires } from '../support/required-tools.ts';
import { Comparison } from './comparison.ts';

// One member of each engine, and others that never come.

const comparison = new Comparison(requires('etcd', 'etcdctl'), 1);

comparison.story('changing-members');
