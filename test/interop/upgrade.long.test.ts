import test from 'ava';
import { rollingUpgrade } from './rolling-upgrade.js';

test.serial(rollingUpgrade, 'first', '0.1.0');
test.serial(rollingUpgrade, '0.2.0', '0.2.0');
test.serial(rollingUpgrade, '0.3.0', '0.3.0');
test.serial(rollingUpgrade, '0.4.0', '0.4.0');
test.serial(rollingUpgrade, '0.8.0', '0.8.0');
