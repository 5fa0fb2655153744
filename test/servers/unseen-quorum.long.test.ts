// Without a quorum, a rollout restarts all members together. It must not do so if it merely can't see the quorum.

import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { bootInstalledServers } from './installed.ts';
import { programOf, withCommandHost } from './quorate.ts';
import { onServersWith } from './servers.ts';
import { clientOf, folderWithPlan, refused } from './site.ts';

const engine = testEngine();
const unit = serviceName({ engine });

onServersWith('iptables').serial(`only members that have no quorum are restarted together: ${engine}`, async (t) => {
  const network = withCommandHost(t, await bootInstalledServers(t, 3));
  const admin = await folderWithPlan(t, network, { engine });
  const onAllHosts = (line: string) => Promise.all(network.servers.map((host) => host.run(line)));
  const readInvocations = () => onAllHosts(`systemctl show -P InvocationID ${unit}`);
  await admin.runOk('deploy', '--yes', ...programOf(engine));
  const before = await readInvocations();

  // The members serve everyone but this machine, which can't open a tunnel either.
  const rule = 'INPUT -s 10.78.0.1 -p tcp --dport 2379 -j DROP';
  await onAllHosts(`iptables -A ${rule}; sed -i 's/^/no-port-forwarding /' /root/.ssh/authorized_keys`);
  const failure = await refused(t, admin, 'deploy', '--restart', '--yes');
  t.deepEqual(await readInvocations(), before);
  t.regex(failure, /pending on m1: restart \(no majority responds/);
  await onAllHosts(`iptables -D ${rule}`);

  // Now they run, but can't reach each other until they get the plan's settings again.
  await onAllHosts(`sed -i '/^ETCD_LISTEN_PEER_URLS=/s/:2380/:2390/' /etc/quorate/member.env; systemctl stop ${unit}`);
  await onAllHosts(`systemctl start --no-block ${unit}`);
  await admin.runOk('deploy', '--yes');
  const app = await clientOf(t, network, admin, 'app');
  t.is(await app('put', '/app/a', 'repaired'), 'OK');
});
