import { stateOf } from '#pki';
import { withDirLedger } from '../../../dir/authority.ts';
import { withSay } from '../../../dir/session.ts';
import type { Member } from '../../../plan/plan.ts';
import { successfulResults } from '../../../util/concurrent.ts';
import { withRootClient } from '../../client/client.ts';
import type { ReleaseOptions } from '../../packaging/release.ts';
import { connectAll, connectAllOrThrow } from '../ssh/connect.ts';
import { checkStarts, requireStartable } from '../start-preflight.ts';
import { detectConflicts, rejectConflicts } from './conflicts.ts';
import type { HostFacts } from './facts.ts';
import { Host, type HostContext } from './host.ts';
import { checkHost, startFactsOf } from './host-checks.ts';
import { installPackages, missingPackages } from './libraries.ts';
import { checkNetwork, probeHost, throwFindings } from './preflight.ts';
import { ReleaseResolver } from './releases.ts';

/**
 * Checks the host of a member that is to be added or replaced, before the cluster changes. If a former member of this
 * cluster is installed there, it is uninstalled and its data is kept. Packages that the release needs are installed.
 * @throws {@link WizardError} `host-failed` if the host is unreachable, or `host-unfit` if a check fails.
 */
export async function prepareNewHost(context: HostContext, member: Member, options: ReleaseOptions): Promise<void> {
  const { plan, layout, signal, report } = context;
  const host = new Host(context, member);
  await connectAllOrThrow([host], signal);
  let facts = await host.inspect();
  const former = await formerMember(context, member, facts);
  if (former !== undefined) {
    const formerHost = new Host(context, former);
    await connectAllOrThrow([formerHost], signal);
    await formerHost.run('remove');
    if (facts.data.length > 0) await formerHost.run('archive_data');
    report.say(
      `${member.host}: uninstalled the former member ${former.name}, whose data is kept in ${layout.dataFolder(member)}/retired-*`,
    );
    facts = await host.inspect();
  }
  await rejectConflicts([{ member, installation: facts.installation }], context);
  const others = plan.members.filter(({ name }) => name !== member.name).map((other) => new Host(context, other));
  const failures = await connectAll(others, signal);
  const peers = await Promise.all(
    others
      .filter((other) => !failures.has(other))
      .map(async (other) => ({ host: other, facts: await other.inspect() })),
  );
  const keepsRelease = facts.installation?.state === 'installed' && facts.release !== undefined;
  const releases = new ReleaseResolver({ ...context, report: withSay(report, () => {}) }, options, peers);
  const release = keepsRelease ? undefined : await releases.forMember({ host, facts });
  const tools = await releases.forPlannedTools({ host, facts });
  const check = {
    plan,
    layout,
    member,
    facts,
    probe: await probeHost(host),
    release,
    tools,
    isAdopted: false,
    versions: [],
  };
  throwFindings([
    ...checkHost(check).map((finding) => ({ ...finding, member: member.name })),
    ...(await checkNetwork([{ host, facts }, ...peers], [member.name])),
  ]);
  const running = peers.flatMap((peer) => (peer.facts.runs ? peer.host.member : []));
  const start = startFactsOf({ ...check, getsPlan: true, isRestored: false });
  requireStartable(context, await checkStarts(context, [start], running, 'upgrades'));
  // The package manager may fail, so it must not wait until the cluster has changed.
  await installPackages(context, { host, facts }, missingPackages(facts, [release, tools]));
}

/**
 * Returns the other member that is installed on this host, if it was deployed from this DIR and has left the cluster.
 */
async function formerMember(context: HostContext, member: Member, facts: HostFacts): Promise<Member | undefined> {
  const { installation, settings } = facts;
  if (installation === undefined || installation.state === 'archived' || installation.member === member.name)
    return undefined;
  const former = { ...member, name: installation.member };
  const [judged] = await detectConflicts([{ member: former, installation }], context);
  if (judged?.conflict !== undefined) return undefined;
  const isRemoved = await wasRemoved(context, former.name, settings.get('ETCD_INITIAL_ADVERTISE_PEER_URLS'));
  return isRemoved ? former : undefined;
}

/**
 * Whether a member was removed from the cluster. Listing the members needs a quorum. Without one, a member counts as
 * removed if it is not in the plan and has no valid server certificate, since a removal revokes that.
 */
async function wasRemoved(
  { plan, dir, dirState, signal }: HostContext,
  name: string,
  peerUrl?: string,
): Promise<boolean> {
  const listed = withRootClient(plan, dirState, (client) => client.memberList({ signal }));
  const [live] = await successfulResults([listed], signal);
  if (live !== undefined)
    return !live.some((entry) => (peerUrl === undefined ? entry.name === name : entry.peerUrls.includes(peerUrl)));
  if (plan.members.some((member) => member.name === name)) return false;
  const now = new Date();
  const entries = await withDirLedger({ dir }, (ledger) => [...ledger.select({ now, subject: name })]);
  return !entries.some((entry) => entry.profile === 'server' && stateOf(entry, now) === 'issued');
}
