import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test(rollingUpgrade, '0.2.0', '0.2.0');
