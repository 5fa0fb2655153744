import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test(rollingUpgrade, '18d1078', '0.1.0');
