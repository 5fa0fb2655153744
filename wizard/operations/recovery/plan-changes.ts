// Applies the operator's recovery choices to the plan, and to the members' keys in DIR.

import { join } from 'node:path';
import { type LedgerEntry, pathExists } from '#pki';
import { requireIssuable } from '../../certificates/plan-edits.ts';
import { memberFiles, memberFolder, upkeepFiles } from '../../dir/layout.ts';
import type { PlanEdit } from '../../dir/plan-draft.ts';
import { previewPlanEdit } from '../../dir/plan-draft.ts';
import { moveToRetired } from '../../dir/set-aside.ts';
import { acceptsConnections } from '../../members/client/health.ts';
import type { Fate } from '../../members/rollout/recovery/model.ts';
import { openWorkspace, type Workspace } from '../../members/workspace.ts';
import {
  withJoiningMember,
  withMember,
  withoutMember,
  withPortalMember,
  withReplacedMember,
} from '../../plan/edit-text.ts';
import { type Member, type Plan, peerUrl } from '../../plan/plan.ts';
import { revokeMemberCertificates } from '../members/revoke.ts';
import { membersAwaitingRebuild, rebuildStateSection } from '../migrations/rebuild-record.ts';
import { inspectMembers } from './observer.ts';

/** Maps a member's name to its replacement, or to undefined if it is removed without one. */
export type MemberReplacements = ReadonlyMap<string, Member | undefined>;

export const replacementEdit =
  (replacements: MemberReplacements, joining: readonly string[] = []): PlanEdit =>
  (text, { members, portal }) => {
    let next = text;
    for (const [name, member] of replacements) {
      if (member === undefined) next = withoutMember(next, name);
      else
        next = members.some((each) => each.name === name) ? withReplacedMember(next, member) : withMember(next, member);
    }
    const left = members
      .filter(({ name }) => !replacements.has(name) || replacements.get(name) !== undefined)
      .map(({ name }) => name);
    if (portal?.member !== undefined && left[0] !== undefined && !left.includes(portal.member))
      next = withPortalMember(next, left[0]);
    return joining.reduce(withJoiningMember, next);
  };

const isOtherHost = ({ plan }: Workspace, { name, host }: Member): boolean =>
  plan.cluster.run !== 'local' && plan.members.some((each) => each.name === name && each.host !== host);

export const fatesOf = (workspace: Workspace, replacements: MemberReplacements): ReadonlyMap<string, Fate> =>
  new Map(
    [...replacements].map(([name, member]) => [
      name,
      member === undefined ? 'dropped' : isOtherHost(workspace, member) ? 'other-host' : 'same-host',
    ]),
  );

/** Finds the replacements that are really the member's own host at a new address. */
async function findMovedHosts(
  workspace: Workspace,
  replacements: MemberReplacements,
  target: Plan,
): Promise<readonly Member[]> {
  const candidates = target.members.filter((member) => replacements.has(member.name) && isOtherHost(workspace, member));
  if (candidates.length === 0) return [];
  const { members } = await inspectMembers(openWorkspace(workspace, target), candidates);
  const moved = members.map(async ({ member, installedPeerUrl }) => {
    const before = workspace.plan.members.find(({ name }) => name === member.name);
    // Both tests are needed: the data may be from an earlier time as this member, or the host may be a clone of one
    // that still runs.
    return before !== undefined && installedPeerUrl === peerUrl(before) && !(await acceptsConnections(before))
      ? [member]
      : [];
  });
  return (await Promise.all(moved)).flat();
}

export interface Amendment {
  /**
   * This edit puts back the members that an interrupted recovery took out of the plan, and updates the addresses of
   * hosts that have moved. Neither change discards a member's data.
   */
  readonly edit: PlanEdit;
  readonly names: readonly string[];
  /** The replacements that are left after `edit`, which excludes hosts that have only moved. */
  readonly replacements: MemberReplacements;
}

/**
 * Finds the plan changes that discard no data: members that an interrupted recovery took out, and hosts that have
 * moved.
 * @throws {@link WizardError} `plan-refused` if the choices would make the plan invalid.
 */
export async function findAmendment(workspace: Workspace, replacements: MemberReplacements): Promise<Amendment> {
  const { plan, dir, dirState } = workspace;
  const awaited = await membersAwaitingRebuild(plan, dirState);
  const all = new Map([...awaited.map((member) => [member.name, member] as const), ...replacements]);
  const target = await previewPlanEdit(workspace, replacementEdit(all));
  await requireIssuable(dir, plan, target, workspace.now());
  const added = target.members.filter(({ name }) => !plan.members.some((member) => member.name === name));
  const moved = await findMovedHosts(workspace, replacements, target);
  const amended = new Map([...added, ...moved].map((member) => [member.name, member]));
  const portal = plan.portal?.member && (await rebuildStateSection.read(dirState))?.portal;
  const edit = replacementEdit(
    amended,
    added.map(({ name }) => name),
  );
  return {
    edit: (text, before) =>
      portal && amended.has(portal) ? withPortalMember(edit(text, before), portal) : edit(text, before),
    names: [...amended.keys()],
    replacements: new Map([...replacements].filter(([name]) => !moved.some((member) => member.name === name))),
  };
}

/**
 * A member's certificates and keys, in the order in which they are retired. Certificates come first, because an apply
 * issues a certificate for a lone key, but refuses a certificate without its key.
 */
const keyPairFiles = [
  memberFiles.serverCertificate,
  memberFiles.peerCertificate,
  upkeepFiles.certificate,
  upkeepFiles.key,
  memberFiles.serverKey,
  memberFiles.peerKey,
];

/**
 * Retires the members' keys and revokes their certificates. The next apply creates new keys.
 * @param notified - The members whose peer certificates stay valid, as do any that an earlier recovery spared.
 * @returns The certificates that stay valid.
 */
export async function revokeMemberKeys(
  workspace: Workspace,
  names: readonly string[],
  notified: readonly string[],
): Promise<readonly LedgerEntry[]> {
  if (names.length === 0) return [];
  const now = workspace.now();
  // Move the files away before revoking, so that an interrupted command leaves no revoked certificate to be installed.
  for (const name of names)
    for (const file of keyPairFiles) await moveToRetired(workspace.dir, join(memberFolder(name), file), now);
  const { revoked, spared } = await revokeMemberCertificates(workspace, names, notified);
  if (revoked.length > 0) workspace.report.detail(`revoked ${revoked.join(', ')}`);
  return spared;
}

export async function lacksMemberFiles(dir: string, names: readonly string[]): Promise<boolean> {
  const paths = names.flatMap((name) =>
    [memberFiles.serverCertificate, memberFiles.peerCertificate].map((file) => join(dir, memberFolder(name), file)),
  );
  return (await Promise.all(paths.map((path) => pathExists(path)))).includes(false);
}
