import { onServers } from '../../servers/servers.ts';
import { search } from '../trials.ts';
import { hostsChangedByHand } from './run.ts';

// The random search with copied files and work by hand. ../README.md lists its variables.

onServers.test('plan --live says that the cluster matches only if it does, also after a reboot', (t) =>
  search(t, hostsChangedByHand(t)),
);
