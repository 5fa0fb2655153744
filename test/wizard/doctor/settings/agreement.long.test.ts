import { sized, testSeed } from '../../../support/size.ts';
import { compareWithEtcd, withEtcd } from './agreement.ts';

withEtcd.test('doctor agrees with etcd on whether it starts and who can read, in every format', (t) =>
  compareWithEtcd(t, sized(54, 200), testSeed),
);
