// Needs the whole machine: with a fraction of a core, the handshakes time out.

import { join } from 'node:path';
import { begin, down } from '../../bench/clusters.ts';
import { reconnectClients } from '../../bench/reconnecting.ts';
import { temporaryFolder } from '../support/folders.ts';
import { onLinux } from '../support/required-tools.ts';

onLinux.serial('1,000 clients that connect at once cause no election, and connected clients are served', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  t.teardown(() => down(dir).then(() => {}));
  const cluster = await begin('included', dir, 23_000);
  for (const to of ['all members', 'the leader'] as const) {
    const figures = await reconnectClients(cluster, to);
    t.log(to, figures);
    t.like(figures, { elections: 0, 'failed puts': 0 }, to);
  }
});
