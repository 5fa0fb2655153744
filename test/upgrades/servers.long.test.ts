import { onServersWith } from '../servers/servers.js';
import { testUpgrades } from './journeys.js';

testUpgrades(onServersWith('etcdctl', 'curl'), 'servers');
