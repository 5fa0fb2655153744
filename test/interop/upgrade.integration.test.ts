import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test(rollingUpgrade, '0.5.0', '0.5.0');
