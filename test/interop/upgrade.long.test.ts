import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test(rollingUpgrade, 'cdcf0903', '0.2.0');
