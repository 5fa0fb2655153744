import { requires } from '../../support/required-tools.ts';
import { rotateBetweenChains } from './company-chain.ts';

requires('etcdctl', 'openssl').test('a member starts with three levels of CAs, and rotates to four', (t) =>
  rotateBetweenChains(t, { count: 1, levels: 3, nextLevels: 4 }),
);
