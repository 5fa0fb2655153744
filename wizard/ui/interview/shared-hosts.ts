// Finds members whose different names or addresses lead to one host. Over SSH, the login finds them instead.

import { setTimeout as delay } from 'node:timers/promises';
import { resolveHost } from '../../members/runtime/ssh/survey.ts';
import { canonicalHost, isIpAddress } from '../../plan/address.ts';
import type { Member } from '../../plan/plan.ts';

const lookupMs = 2_000;

/** Returns a warning for each such member. It is no error, because the servers may resolve the names differently. */
export async function findSharedHosts(
  members: readonly Pick<Member, 'name' | 'host'>[],
  resolve = resolveHost,
): Promise<readonly string[]> {
  if (members.length < 2) return [];
  const addressesOf = async (host: string): Promise<readonly string[]> =>
    isIpAddress(host) ? [canonicalHost(host)] : Promise.race([resolve(host), delay(lookupMs, [], { ref: false })]);
  const resolved = await Promise.all(
    members.map(async (member) => ({ ...member, addresses: await addressesOf(member.host) })),
  );
  return resolved.flatMap(({ name, host, addresses }, at) => {
    const other = resolved.slice(0, at).find((each) => each.addresses.some((address) => addresses.includes(address)));
    if (other === undefined) return [];
    return `${other.name} (${other.host}) and ${name} (${host}) resolve to the same address here, so they would fail together; name each server once`;
  });
}
