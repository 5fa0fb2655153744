import { requires } from '../../support/required-tools.ts';
import { search } from '../trials.ts';
import { adoptedClusters } from './run.ts';

// The random search on adopted clusters. ../README.md lists its variables.

requires('etcd', 'etcdctl', 'curl', 'openssl').test('the invariants hold after every step on adopted clusters', (t) =>
  search(t, adoptedClusters),
);
