import { requires } from '../support/required-tools.ts';
import { Comparison } from './comparison.ts';

// Three members of each engine: leases, and what stands on them.

const comparison = new Comparison(requires('etcd', 'etcdctl'), 3);

for (const story of ['leases', 'locks']) comparison.story(story);
