import type { ReleaseOptions } from '../../packaging/release.js';
import type { Member } from '../../plan/plan.js';
import { asRoot } from '../../store/client.js';
import { judgeHosts, refuseConflicts } from './conflicts.js';
import type { Facts } from './facts.js';
import { connectAll, Host, type HostContext, requireAll } from './host.js';
import { checkHost } from './host-checks.js';
import { releaseSource } from './inspection.js';
import { checkNetwork, probeHost, throwFindings } from './preflight.js';

/**
 * Checks the host of a member that is to be added or replaced, before the cluster changes. Uninstalls a former member of this cluster,
 * whose data is kept.
 * @throws WizardError `host-failed`, `host-unfit` · ClusterError
 */
export async function prepareNewHost(context: HostContext, member: Member, options: ReleaseOptions): Promise<void> {
  const { plan, layout, signal, say } = context;
  const host = new Host(context, member);
  await requireAll([host], signal);
  let facts = await host.inspect();
  const former = await formerMember(context, member, facts);
  if (former !== undefined) {
    const formerHost = new Host(context, former);
    await requireAll([formerHost], signal);
    await formerHost.run('remove');
    if (facts.data.length > 0) await formerHost.run('archive_data');
    say(
      `${member.host}: uninstalled the former member ${former.name}, whose data is kept in ${layout.dataFolder(member)}/retired-*`,
    );
    facts = await host.inspect();
  }
  await refuseConflicts([{ member, installation: facts.installation }], context);
  const keepsRelease = facts.installation?.state === 'installed' && facts.release !== undefined;
  const release = keepsRelease
    ? undefined
    : await releaseSource({ ...context, say: () => {} }, options)(facts.architecture);
  const check = { plan, layout, member, facts, probe: await probeHost(host), release, isAdopted: false, versions: [] };
  const others = plan.members.filter(({ name }) => name !== member.name).map((other) => new Host(context, other));
  const failures = await connectAll(others, signal);
  const peers = await Promise.all(
    others
      .filter((other) => !failures.has(other))
      .map(async (other) => ({ host: other, facts: await other.inspect() })),
  );
  throwFindings([
    ...checkHost(check).map((finding) => ({ ...finding, member: member.name })),
    ...(await checkNetwork([{ host, facts }, ...peers], [member.name])),
  ]);
}

/** The other member on this host, if it is from this DIR and no longer in the cluster. */
async function formerMember(context: HostContext, member: Member, facts: Facts): Promise<Member | undefined> {
  const { plan, dir, signal } = context;
  const { installation, settings } = facts;
  if (installation === undefined || installation.state === 'archived' || installation.member === member.name)
    return undefined;
  const former = { ...member, name: installation.member };
  const [judged] = await judgeHosts([{ member: former, installation }], context);
  if (judged?.conflict !== undefined) return undefined;
  const peerUrl = settings.get('ETCD_INITIAL_ADVERTISE_PEER_URLS');
  const live = await asRoot(plan, dir, (client) => client.memberList({ signal }));
  const isLive = live.some(({ name, peerUrls }) =>
    peerUrl === undefined ? name === former.name : peerUrls.includes(peerUrl),
  );
  return isLive ? undefined : former;
}
