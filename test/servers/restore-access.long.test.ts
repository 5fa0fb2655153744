import { serviceName } from '../../wizard/plan/plan.ts';
import { bothEngines } from '../support/engines.ts';
import { restoreAfterAccessHasEnded } from '../wizard/operations/restore/ended-access.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { onServers } from './servers.ts';
import { folderWithPlan } from './site.ts';

for (const engine of bothEngines)
  onServers.serial(`${engine}: a restore on hosts revives no access, and no watch misses a write`, async (t) => {
    const network = withCommandHost(t, await bootInstalledServers(t, 3));
    const { dir, runOk, quorate } = await folderWithPlan(t, network, { engine });
    const unit = serviceName({ engine });
    await runOk('apply', '--live', '--yes', ...programOf(engine));
    await restoreAfterAccessHasEnded(t, {
      dir,
      endpoints: network.servers.map(({ address }) => `https://${address}:2379`),
      on: network.admin,
      async runOk(...args) {
        const { code, stdout, stderr } = await quorate(...args);
        t.is(code, 0, `${args.join(' ')}: ${stderr}`);
        return stdout;
      },
      loseData: () =>
        Promise.all(network.servers.map((host) => host.run(`systemctl stop ${unit}; rm -r /var/lib/${unit}/*`))),
    });
  });
