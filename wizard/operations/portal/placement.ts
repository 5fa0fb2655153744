// Detects a plan in which the portal would run on this machine, although `portal.host` names another.

import { resolveHost } from '../../members/runtime/ssh/survey.ts';
import { isOwnHost } from '../../members/runtime/ssh/this-machine.ts';
import { canonicalHost } from '../../plan/address.ts';
import type { Plan } from '../../plan/plan.ts';
import { canRunPortal } from '../../plan/portal-check.ts';
import { command } from '../../util/errors/hints.ts';

/** Advice for a plan whose `portal.host` is the host of a remote member, but which lacks `portal.member`. */
export async function portalPlacementAdvice({ cluster, members, portal }: Plan): Promise<string | undefined> {
  if (portal === undefined || portal.member !== undefined) return undefined;
  if (!canRunPortal(cluster) && cluster.run !== 'static-pod') return undefined;
  const addresses = [portal.host, ...(await resolveHost(portal.host))].map(canonicalHost);
  const member = members.find(({ host }) => addresses.includes(canonicalHost(host)));
  if (member === undefined || addresses.some(isOwnHost)) return undefined;
  const remedy = canRunPortal(cluster)
    ? `to run the portal there, set portal.member to ${member.name} in the plan, then: ${command('deploy')}`
    : `to run the portal here, name this machine: ${command('portal --detach --host ADDRESS')}`;
  return `portal.host is the host of ${member.name}, not this machine; ${remedy}`;
}
