import { requires } from '../../../support/required-tools.js';
import { checkProblemCases } from './problem-cases.js';

requires('etcd', 'etcdctl').test('every report shows each problem until it is fixed: etcd', (t) =>
  checkProblemCases(t, 'etcd'),
);
