// Finds edits after which clients are locked out, as when existing kits no longer reach a member.

import { join } from 'node:path';
import { readCertificates } from '#pki';
import { usersMissingFromPlan } from '../../access/records/roster.ts';
import { memberAltNames } from '../../artifacts/members.ts';
import { adoptedMembers } from '../../dir/adoption.ts';
import { memberFiles, memberFolder } from '../../dir/layout.ts';
import { readAppliedMember, readAppliedPlan } from '../../dir/plan-store.ts';
import { listEntryOf } from '../../members/client/member-match.ts';
import { readStage } from '../../members/runtime/stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { canonicalHost, hostOfUrl, httpsPortOf, isIpAddress, isLoopback, isUnspecified } from '../../plan/address.ts';
import { isAheadOf, listDepartures } from '../../plan/departures.ts';
import type { Member } from '../../plan/plan.ts';
import { clientUrl } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import type { LiveMembers } from '../member-state/live.ts';
import { observeLiveMembers } from '../member-state/live.ts';
import type { Change } from './change.ts';
import { automaticChange, refusedChange } from './change.ts';
import { fieldOf } from './departures.ts';
import { findMissingMembers, findRefusedEdits, throwRefusals } from './refusals.ts';
import { listEditedTrust } from './trust.ts';

/**
 * Returns the names in the member's server certificate that the plan no longer has. If DIR lacks that certificate, only
 * the advertised name is checked.
 */
async function findDroppedNames(
  { plan, dir }: Workspace,
  member: Member,
  advertised: string,
): Promise<readonly string[]> {
  const path = join(dir, memberFolder(member.name), memberFiles.serverCertificate);
  const [certificate] = await readCertificates(path).catch(() => []);
  const planned = memberAltNames(plan, member, 'server').map(canonicalHost);
  const present = [advertised, ...(certificate?.names ?? []).map(({ value }) => value)].map(canonicalHost);
  return [...new Set(present)].filter((name) => !planned.includes(name));
}

/**
 * Returns a change with a warning if existing client kits would no longer reach the member. Kits contain the URL that
 * the member advertised when they were written.
 */
async function findLockout(workspace: Workspace, member: Member, { list = [] }: LiveMembers): Promise<Change[]> {
  const { name, clientPort } = member;
  const listed = listEntryOf(list, member)?.clientUrls ?? [];
  // An adopted member may advertise 0.0.0.0 or localhost. Its kits have the address at which it was reached.
  const isAdopted = (await adoptedMembers(workspace.dirState))?.has(name) === true;
  const isUsable = (host: string): boolean => !isUnspecified(host) && !(isAdopted && isLoopback(host));
  const [only] = listed.length === 1 ? listed.filter((each) => isUsable(hostOfUrl(new URL(each)))) : [];
  const url = new URL(only ?? clientUrl(await readAppliedMember(workspace, member)));
  const change = automaticChange('member', 'change', `address of ${name}`, `clients connect to ${clientUrl(member)}`);
  const resend = 'send the users their updated kits';
  // A certificate always includes the loopback addresses and may keep old ones, but the member listens on only one
  // address.
  const keepsLoopback = !isLoopback(member.host) && isLoopback(hostOfUrl(url)) && member.peerHost === hostOfUrl(url);
  const hasLeftAddress =
    !keepsLoopback &&
    member.listen === undefined &&
    [member.host, hostOfUrl(url)].every(isIpAddress) &&
    canonicalHost(member.host) !== canonicalHost(hostOfUrl(url));
  if (httpsPortOf(url) !== clientPort || hasLeftAddress)
    return [
      {
        ...change,
        warning: `existing client kits will be locked out of ${name}, because they use ${url.origin}: ${resend}`,
      },
    ];
  const dropped = (await findDroppedNames(workspace, member, hostOfUrl(url))).join(', ');
  if (dropped === '') return [];
  const warning = `existing client kits that use ${dropped} will be locked out of ${name}: keep addresses: [${dropped}] in its entry, or ${resend}`;
  return [{ ...change, warning }];
}

export async function findKitLockouts(workspace: Workspace, live: LiveMembers): Promise<readonly Change[]> {
  const { plan, runtime } = workspace;
  const hasStarted = live.serving.length > 0 || (await readStage(workspace)) === 'started';
  if (!hasStarted || !runtime.layout.hasMemberFiles) return [];
  return (await mapConcurrent(plan.members, (member) => findLockout(workspace, member, live))).flat();
}

async function warnOfLockouts(workspace: Workspace): Promise<void> {
  if ((await readStage(workspace)) !== 'started') return;
  const lockouts = [
    ...(await findKitLockouts(workspace, await observeLiveMembers(workspace))),
    ...(await listEditedTrust(workspace)),
  ];
  for (const { warning = '' } of lockouts) workspace.report.warnOnce(warning);
}

/**
 * Refuses edits and warns of lockouts as `apply` does, for a command that applies them without listing every change.
 * @returns The users who are missing from the plan, and would be removed.
 * @throws {@link WizardError} `plan-refused` for an edit that can't be applied.
 */
export async function checkEdits(workspace: Workspace): Promise<readonly string[]> {
  throwRefusals(await findRefusedEdits(workspace));
  await warnOfLockouts(workspace);
  const isManaged = (await workspace.runtime.driver.manager(workspace.dirState)) !== 'user';
  const applied = await readAppliedPlan(workspace.dirState);
  const leaving = listDepartures(workspace.plan).filter((each) => applied !== undefined && isAheadOf(applied, each));
  throwRefusals(
    leaving.map((each) => refusedChange(fieldOf(each), 'is not applied by this command', command('apply'))),
  );
  const lacksMember =
    applied?.members.some(({ name }) => workspace.plan.members.every((member) => member.name !== name)) ?? true;
  if (isManaged && lacksMember) throwRefusals(await findMissingMembers(workspace, await observeLiveMembers(workspace)));
  return usersMissingFromPlan(workspace);
}
