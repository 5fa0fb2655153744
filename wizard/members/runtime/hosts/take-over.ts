import { join } from 'node:path';
import type { MemberInfo } from '#cluster';
import { authorityState, type Certificate, isSignedBy, readCertificates, readText } from '#pki';
import { adminFiles, usesAdoptedFiles } from '../../../dir/admin-files.ts';
import { adoptedMembers } from '../../../dir/adoption.ts';
import { pkiFolder } from '../../../dir/layout.ts';
import { anchorOf, listedCas, readMemberTrust } from '../../../dir/trusted-cas.ts';
import { hasPeerNetwork, type Member, type Plan, peerEndpoint, peerUrl } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { withRootClient } from '../../client/client.ts';
import { type Credentials, requestHealth, tlsHandshake } from '../../client/handshake.ts';
import { listEntryOf } from '../../client/member-match.ts';
import type { HostContext } from './host.ts';
import type { DeployTarget } from './inspection.ts';

// Takes over members that were set up by other means: the same data and addresses, with this plan's unit, settings and
// certificates.

/**
 * Checks that members with this plan's certificates and members that are not taken over yet will accept each other.
 * @throws {@link WizardError} `host-unfit` if they would not.
 */
export async function checkTakeOver(
  { plan, dir, dirState, signal, report }: HostContext,
  all: readonly DeployTarget[],
): Promise<void> {
  // An adopted member that is not running was interrupted during its takeover, after passing these checks.
  const foreign = all.filter(({ state }) => state.isForeign && state.isRunning);
  const adopted = (await adoptedMembers(dirState)) ?? new Set();
  const others = plan.members
    .map(({ name }) => name)
    .filter((name) => adopted.has(name) && all.every(({ member }) => member.name !== name));
  if (others.length > 0) {
    const hint = command('deploy');
    const what = `all adopted members must be taken over together, including ${others.join(', ')}`;
    throw new WizardError('usage', what, { hint });
  }
  if (foreign.length === 0) return;
  const live = await withRootClient(plan, dirState, (client) => client.memberList({ signal }));
  const found = await mapConcurrent(foreign, async ({ member }) => {
    const finding = await peerFinding({ plan, dir, signal }, live, member);
    return finding === undefined ? [] : [`  ${member.name}: ${finding}`];
  });
  if (found.flat().length > 0) {
    const what = `members can't be taken over while they serve:\n${found.flat().join('\n')}`;
    const hint = `change that first; or move the data to a new cluster: ${command('snapshot save')}, ${command('snapshot restore')}`;
    throw new WizardError('host-unfit', what, { hint });
  }
  for (const { member } of foreign) {
    const { error } = await requestHealth({ endpoint: { host: member.host, port: member.clientPort }, signal });
    if (error === undefined)
      report.warnOnce(`${member.name} will reject clients without a certificate of its CA, which it accepts now`);
  }
}

/**
 * Reads the CAs and the client credentials for probing a peer port. The first check runs before root's kit exists, so
 * it uses the adopted client certificate if DIR's CA issued that. Otherwise no credentials are returned, and the
 * request is left to the second check.
 */
async function readPeerProbe(
  plan: Plan,
  dir: string,
): Promise<{ cas: readonly Certificate[]; credentials?: Credentials }> {
  const { ca, certificate, key } = await adminFiles(dir);
  const signer = await authorityState(join(dir, pkiFolder));
  const trusted = await readCertificates(join(dir, ca));
  if (signer.state !== 'whole') return { cas: trusted };
  const trust = await readMemberTrust(plan, dir);
  const cas = [anchorOf(signer, trust), ...listedCas(trust)];
  if (certificate === undefined || key === undefined) return { cas };
  const cert = await readText(join(dir, certificate));
  if ((await usesAdoptedFiles(dir)) && !isSignedBy({ pem: cert }, signer.certificate)) return { cas };
  return { cas, credentials: { cert, key: await readText(join(dir, key)) } };
}

async function peerFinding(
  { plan, dir, signal }: Pick<HostContext, 'plan' | 'dir' | 'signal'>,
  live: readonly MemberInfo[],
  member: Member,
): Promise<string | undefined> {
  const known = listEntryOf(live, member);
  const [url] = known?.peerUrls ?? [];
  if (url === undefined) return 'the cluster has no member with this name';
  // A single member has no peers to check, and the rollout updates its peer URL.
  if (live.length === 1) return undefined;
  if (url.startsWith('http:')) return `the other members connect to it without TLS, at ${url}`;
  if (url !== peerUrl(member)) return `the other members know it as ${url}, the plan as ${peerUrl(member)}`;
  const endpoint = peerEndpoint(member);
  const { cas, credentials } = await readPeerProbe(plan, dir);
  const { chain } = await tlsHandshake({ endpoint, signal });
  if (chain.length === 0 && hasPeerNetwork(member))
    return `this machine can't reach ${url} to check its peer certificate, not even through SSH`;
  // Probe with a client certificate, which has no addresses. etcd would accept a member's certificate only from that
  // member's addresses.
  const error = credentials && (await requestHealth({ endpoint, credentials, signal })).error;
  if (error !== undefined) return `it rejects certificates of the CA in ${dir}: ${error.message}`;
  const isTrusted = chain.some((each) => cas.some((ca) => isSignedBy({ pem: each.toString() }, ca)));
  return isTrusted ? undefined : `its peer certificate was not issued by the CA in ${dir}, or by one in pki.trustedCas`;
}
