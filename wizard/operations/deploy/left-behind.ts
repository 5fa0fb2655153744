import { listEntryOf } from '../../members/client/member-match.ts';
import type { PreflightDetails } from '../../members/runtime/hosts/preflight.ts';
import type { Workspace } from '../../members/workspace.ts';
import { canonicalHost, hostOfUrl } from '../../plan/address.ts';
import { hasPeerNetwork } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { type Change, refusedChange } from '../edits/change.ts';
import type { LiveMembers } from '../member-state/live.ts';

/**
 * Explains a failed preflight check by the plan edits that caused it: a member was given another folder or server,
 * which does not have its data.
 */
export function findDataLeftBehind(
  { plan }: Workspace,
  { list = [] }: LiveMembers,
  { details }: WizardError,
): Change[] {
  const { lost = [], failedChecks = [] } = details as PreflightDetails;
  const ofFields = failedChecks.flatMap(({ field, member, what, hint = '' }) => {
    if (field === undefined) return [];
    return refusedChange(field, `${member}: ${what}`, field === 'dataDir' ? `set it back, or ${hint}` : hint);
  });
  const ofServers = plan.members.flatMap((member, at) => {
    const { name, host } = member;
    const entry = listEntryOf(list, member);
    const [url] = (hasPeerNetwork(member) ? entry?.clientUrls : entry?.peerUrls) ?? [];
    if (url === undefined || !lost.includes(name)) return [];
    const before = hostOfUrl(new URL(url));
    if (canonicalHost(before) === canonicalHost(host)) return [];
    const hint = `set it back to ${before}; to move the member: ${command('member replace', name, hasPeerNetwork(member) ? `${host},${member.peerHost}` : host)}`;
    return refusedChange(`members[${at}].host`, `${host} does not have the data of ${name}`, hint);
  });
  return [...ofFields, ...ofServers];
}
