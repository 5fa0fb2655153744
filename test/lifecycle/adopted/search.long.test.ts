import { requires } from '../../support/required-tools.js';
import { search } from '../trials.js';
import { adoptedClusters } from './run.js';

// The random search on adopted clusters. ../README.md lists its variables.

requires('etcd', 'etcdctl', 'curl', 'openssl').test('the invariants hold after every step on adopted clusters', (t) =>
  search(t, adoptedClusters),
);
