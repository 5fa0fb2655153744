// The rows that admission.integration.test.ts leaves out.

import { testKeyAtPortal, testKeyInDir } from './keys.ts';
import { testName } from './names.ts';

testKeyInDir('a revocation by name');
testKeyInDir('a second revocation with that reason');
testKeyInDir('a revocation during a rotation');
testKeyInDir('a revocation and a rotation');
testKeyInDir('a revocation in another copy of DIR');

testKeyAtPortal('a certificate of the portal');
testKeyAtPortal('a device');

testName('the removal of an SSO user');
testName('the removal of an adopted user');
testName('applying a plan without many users');
