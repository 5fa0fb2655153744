import { requires } from '../../../support/required-tools.ts';
import { checkProblemCases } from './problem-cases.ts';

requires('etcd', 'etcdctl').test('every report shows each problem until it is fixed: etcd', (t) =>
  checkProblemCases(t, 'etcd'),
);
