import { judge } from '../../support/required-tools.js';
import { rotateBetweenChains } from './company-chain.js';
import { followCompanyGuide } from './company-guide.js';

judge('etcdctl', 'openssl', 'curl').test("the guide to a company's CA works with the included store", (t) =>
  followCompanyGuide(t, {}),
);

judge('etcdctl', 'openssl').test('a member starts with three levels of CAs, and rotates to four', (t) =>
  rotateBetweenChains(t, { count: 1, levels: 3, nextLevels: 4 }),
);
