import { requires } from '../support/required-tools.ts';
import { Comparison } from './comparison.ts';
import { nestedAnswers } from './nested-txn.ts';

// One member of each engine.

const comparison = new Comparison(requires('etcd', 'etcdctl', 'curl'), 1);

for (const story of ['put-and-get', 'delete', 'txn', 'compaction', 'bytes', 'members', 'snapshots', 'strangers']) {
  comparison.story(story);
}

comparison.same('transactions inside transactions come to the same as with etcd', nestedAnswers);
