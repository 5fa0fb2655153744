import { onServersWith } from '../servers/servers.ts';
import { testUpgrades } from './journeys.ts';

testUpgrades(onServersWith('etcdctl', 'curl'), 'servers');
