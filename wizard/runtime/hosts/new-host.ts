import { WizardError } from '../../errors.js';
import type { Member } from '../../plan/plan.js';
import { asRoot } from '../../store/client.js';
import { hostDataFolder } from '../member-settings.js';
import { judgeHosts, refuseConflicts } from './conflicts.js';
import type { Facts } from './facts.js';
import { HostRunner } from './host-runner.js';
import type { InspectOptions } from './inspect.js';
import { Connections } from './ssh.js';
import { connectAll, look } from './survey.js';

interface NewHostOptions extends InspectOptions {
  readonly say: (text: string) => void;
}

/**
 * Checks the host of a member that is to be added or moved, before the cluster changes. Clears away a former member of this cluster,
 * whose data is kept.
 * @throws WizardError `host-failed`, `host-unfit` · ClusterError
 */
export async function prepareNewHost(member: Member, options: NewHostOptions): Promise<void> {
  const { plan, dir, signal, say } = options;
  const connections = await Connections.open();
  try {
    const host = connections.to(plan, member, dir);
    const runner = new HostRunner(host, plan, member, signal);
    await connectAll([runner], options);
    const facts = await look(runner);
    const former = await formerMember(member, facts, options);
    if (former !== undefined) {
      const formerRunner = new HostRunner(host, plan, former, signal);
      await formerRunner.run('remove');
      if (facts.data.length > 0) await formerRunner.run('archive');
      const folder = hostDataFolder(plan.cluster.engine);
      say(`${member.host}: uninstalled the former member ${former.name}, whose data is kept in ${folder}/retired-*`);
      return;
    }
    await refuseConflicts([{ member, installation: facts.installation }], options);
    if (facts.installation !== undefined || facts.data.length === 0) return;
    const what = `${member.host} has data of another installation; nothing was changed`;
    throw new WizardError('host-unfit', what, { hint: 'check the address, or move that data away on the host' });
  } finally {
    await connections.close();
  }
}

/** The other member on this host, if it is from this DIR and no longer in the cluster. */
async function formerMember(member: Member, facts: Facts, options: InspectOptions): Promise<Member | undefined> {
  const { plan, dir, signal } = options;
  const { installation, settings } = facts;
  if (installation === undefined || installation.state === 'archived' || installation.member === member.name)
    return undefined;
  const former = { ...member, name: installation.member };
  const [judged] = await judgeHosts([{ member: former, installation }], options);
  if (judged?.conflict !== undefined) return undefined;
  const peerUrl = settings.get('ETCD_INITIAL_ADVERTISE_PEER_URLS');
  const live = await asRoot(plan, dir, (client) => client.memberList({ signal }));
  const isLive = live.some(({ name, peerUrls }) =>
    peerUrl === undefined ? name === former.name : peerUrls.includes(peerUrl),
  );
  return isLive ? undefined : former;
}
