// Parses the options for lost members: `--replace NAME[=ADDRESS]` and `--drop NAME`.

import { selectMembersByName } from '../../../operations/deploy/deploy.js';
import type { LostMember } from '../../../operations/recovery/diagnose.js';
import type { NewMember, Plan } from '../../../plan/plan.js';
import { usageError } from '../../../usage.js';
import { parseReplacementMember } from '../member/members.js';
import type { Options } from '../options.js';

/** By name: the member that takes its place, or undefined if none does. */
export type MemberReplacements = ReadonlyMap<string, NewMember | undefined>;

/** @throws WizardError `usage` */
export function parseReplacements(plan: Plan, { replace = [], drop = [] }: Options): MemberReplacements {
  const replaced = replace.map((text) => text.split(/=(.*)/, 2) as [string, string?]);
  const names = [...replaced.map(([name]) => name), ...drop];
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw usageError(`${twice} is named twice`);
  if (names.length > 0) selectMembersByName(plan, names);
  if (drop.length === plan.members.length)
    throw usageError('--drop would leave no member', 'use --replace NAME=ADDRESS');
  return new Map([
    ...replaced.map(([name, address]) => [name, parseReplacementMember(plan, name, address)] as const),
    ...drop.map((name) => [name, undefined] as const),
  ]);
}

/**
 * The replacement for each lost member; by default an empty member on the same host.
 * @throws WizardError `usage` for an unreachable host: it may only be partitioned, so abandoning it must be explicit
 */
export function replacementsFor(lost: readonly LostMember[], given: MemberReplacements): MemberReplacements {
  const undecided = lost.filter(
    ({ member, state }) =>
      state === 'unreachable' && (!given.has(member.name) || given.get(member.name)?.host === member.host),
  );
  const names = undecided.map(({ member }) => member.name);
  const remedy = undecided[0]?.hint ?? 'restart or reconnect them';
  if (names.length > 0)
    throw usageError(
      `the hosts of ${names.join(', ')} can't be used; nothing was changed`,
      `${remedy}. If the hosts are permanently lost: quorate recover --replace ${names.map((name) => `${name}=ADDRESS`).join(' ')}, or --drop ${names.join(' ')}`,
    );
  return new Map(lost.map(({ member }) => [member.name, given.has(member.name) ? given.get(member.name) : member]));
}
