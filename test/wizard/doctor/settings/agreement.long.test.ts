import { sized, testSeed } from '../../../support/size.js';
import { compareWithEtcd, withEtcd } from './agreement.js';

withEtcd.test('doctor agrees with etcd on more configurations', (t) =>
  compareWithEtcd(t, sized(54, 200), testSeed + 1),
);
