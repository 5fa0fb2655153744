// Describes and refuses departures of members, as far as two plans show them. `plan` and `plan --base` share this.

import { type Departure, isSameHost } from '../../plan/departures.ts';
import { entryPath } from '../../plan/differences.ts';
import { type Plan, quorumSize } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { formatNames } from '../../util/format.ts';
import { automaticChange, type Change, refusedChange } from './change.ts';

export const fieldOf = ({ kind, name }: Departure): string =>
  `${entryPath('members', name)}.${kind === 'removal' ? 'removed' : 'replaces'}`;

export function describeDeparture(departure: Departure): Change {
  const subject = `member ${departure.name}`;
  if (departure.kind === 'removal')
    return automaticChange('member', 'remove', subject, 'leaves the cluster; its certificates are revoked');
  const { member, oldHost } = departure;
  const effect = `is replaced by an empty member on ${member.host}, which gets a copy of all data; the certificates of ${oldHost} are revoked`;
  return automaticChange('member', 'change', subject, effect);
}

function refuseDeparture(before: Plan, departure: Departure): Change | undefined {
  const { name } = departure;
  const field = fieldOf(departure);
  const hosts = before.members.flatMap((each) => (each.name === name ? each.host : []));
  if (departure.kind === 'replacement') {
    const { member, oldHost } = departure;
    if (hosts.length === 0)
      return refusedChange(field, `${name} is a new member`, 'delete this field, or keep the name of the old member');
    if (!hosts.some((host) => isSameHost(host, oldHost) || isSameHost(host, member.host)))
      return refusedChange(field, `${name} is on ${hosts}, not on ${oldHost}`, 'name the host that is given up');
  }
  if (before.portal?.member !== name) return undefined;
  const hint = 'first apply a plan that only moves the portal, with portal.member and portal.host';
  return refusedChange(field, `the portal runs on the host of ${name}`, hint);
}

/**
 * The members that leave may be lost already, so those that stay have to be a quorum of the present ones. A single
 * removal is left to the running cluster, which knows whether that member still votes.
 */
function refuseQuorumLoss({ members }: Plan, departures: readonly Departure[]): Change[] {
  const staying = members.filter(({ name }) => !departures.some((each) => each.name === name));
  const [first] = departures;
  const isOneRemoval = departures.length === 1 && first?.kind === 'removal' && staying.length > 0;
  if (first === undefined || isOneRemoval || staying.length >= quorumSize(members.length)) return [];
  const names = formatNames(departures.map(({ name }) => name));
  const effect = `without ${names}, ${staying.length} of ${members.length} members would be left, which is no quorum`;
  const way = departures.length > 1 ? 'apply one at a time' : 'first add a member';
  return [refusedChange(fieldOf(first), effect, `${way}; if they are lost, use ${command('recover')}`)];
}

export function refuseDepartures(before: Plan, departures: readonly Departure[]): readonly Change[] {
  const refused = departures.flatMap((departure) => refuseDeparture(before, departure) ?? []);
  return refused.length > 0 ? refused : refuseQuorumLoss(before, departures);
}
