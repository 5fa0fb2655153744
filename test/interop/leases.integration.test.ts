// Needs its own process: its members would keep running during the tests of other files.

import { requires } from '../support/required-tools.js';
import { Comparison } from './comparison.js';

// Three members of each engine: leases, and what stands on them.

const comparison = new Comparison(requires('etcd', 'etcdctl'), 3);

for (const story of ['leases', 'locks']) comparison.story(story);
