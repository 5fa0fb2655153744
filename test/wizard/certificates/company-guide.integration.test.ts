import { requires } from '../../support/required-tools.js';
import { rotateBetweenChains } from './company-chain.js';

requires('etcdctl', 'openssl').test('a member starts with three levels of CAs, and rotates to four', (t) =>
  rotateBetweenChains(t, { count: 1, levels: 3, nextLevels: 4 }),
);
