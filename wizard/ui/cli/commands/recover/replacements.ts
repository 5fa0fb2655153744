// Parses the options for lost members: `--replace NAME[=ADDRESS]` and `--drop NAME`.

import { join } from 'node:path';
import { listFolder } from '#pki';
import { membersFolder } from '../../../../dir/layout.ts';
import { selectMembersByName } from '../../../../operations/deploy/deploy.ts';
import { membersAwaitingRebuild } from '../../../../operations/migrations/rebuild-record.ts';
import type { MemberReplacements } from '../../../../operations/recovery/plan-changes.ts';
import { clientUrl, type Member, type Plan, peerUrl } from '../../../../plan/plan.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { readReplacement, refuseUsedAddress, splitNamedAddress } from '../member/address.ts';

/**
 * Filters out members that are already dropped: absent from the plan, with retired keys. This lets the user repeat an
 * interrupted command.
 */
async function withoutDropped(
  { dir }: Context,
  { members }: Plan,
  names: readonly string[],
): Promise<readonly string[]> {
  const retired = await listFolder(join(dir, 'retired', membersFolder));
  return names.filter((name) => members.some((member) => member.name === name) || !retired.includes(name));
}

/** Maps the name of each lost member to its replacement, or to undefined if it is dropped. */
export async function readReplacements(
  context: Context,
  written: Plan,
  given: Options<'recover'>,
): Promise<MemberReplacements> {
  const plan = {
    ...written,
    members: [...written.members, ...(await membersAwaitingRebuild(written, context.dirState))],
  };
  const drop = await withoutDropped(context, plan, given.drop ?? []);
  const replaced = (given.replace ?? []).map(splitNamedAddress);
  const names = [...replaced.map(({ name }) => name), ...drop];
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) throw usageError(`${twice} is named twice`);
  if (names.length > 0) selectMembersByName(plan, names);
  if (drop.length === plan.members.length)
    throw usageError('--drop would leave no member', 'use --replace NAME=ADDRESS');
  const replacements = new Map<string, Member | undefined>();
  for (const { name, address } of replaced) {
    const member = await readReplacement(context, plan, name, address);
    // If the plan already has this address, the command is being repeated after an interruption. Don't replace the
    // member again, because its host may now have the only good copy of the data.
    const isRecorded =
      address !== undefined &&
      written.members.some(
        (each) => each.name === name && clientUrl(each) === clientUrl(member) && peerUrl(each) === peerUrl(member),
      );
    if (isRecorded)
      context.terminal.say(`${name} has that address already, and keeps any data there; --replace ${name} discards it`);
    else replacements.set(name, member);
  }
  const kept = plan.members.filter(({ name }) => !names.includes(name));
  for (const member of replacements.values()) if (member !== undefined) refuseUsedAddress(member, kept);
  for (const name of drop) replacements.set(name, undefined);
  return replacements;
}
