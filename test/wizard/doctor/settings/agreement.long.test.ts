import { randomInt } from 'node:crypto';
import { compareWithEtcd, withEtcd } from './agreement.js';

withEtcd.test('doctor agrees with etcd on 200 new configurations', (t) =>
  compareWithEtcd(t, 200, Number(process.env.SEED ?? randomInt(2 ** 31))),
);
