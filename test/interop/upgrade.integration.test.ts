import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test(rollingUpgrade, 'first', '0.1.0');
