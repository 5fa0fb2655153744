import { requires } from '../support/required-tools.ts';
import { leaseCommand } from './lease-commands.ts';
import { askLeases, forgetLeases } from './leases.ts';
import { isAsked } from './not-asked.ts';
import { checkSequences } from './property.ts';
import { age, Sequence } from './sequence.ts';
import { startBoth } from './servers.ts';

// conformance: Lease.LeaseGrant{*} Lease.LeaseRevoke{*} Lease.LeaseTimeToLive{*} Lease.LeaseLeases
// conformance: Lease.LeaseKeepAlive{*}
requires('etcd').test('random commands on leases and their keys come to the same on ours and on etcd', async (t) => {
  const both = await startBoth(t);
  await age(both);
  await checkSequences(t, leaseCommand, async (commands) => {
    await Promise.all([forgetLeases(both.theirs), forgetLeases(both.ours)]);
    const sequence = new Sequence(both);
    await sequence.begin();
    for (const command of commands.filter(isAsked)) await sequence.step(command, askLeases);
  });
});
