import {
  errorFinding,
  formatPlanPath,
  type PlanFinding,
  type PlanPath,
  warningFinding,
} from '../util/errors/finding.ts';
import { pluralize, quoteValue } from '../util/format.ts';
import { canonicalHost, isIpAddress, isLoopback } from './address.ts';
import { departureChecks } from './departures.ts';
import { kubernetesChecks } from './kubernetes-checks.ts';
import type { PlanCheck, PlanParts } from './parts.ts';
import { hasPeerNetwork, type Member, metricsPort, peerHostOf } from './plan.ts';

// Checks that involve several members.

export const memberChecks: readonly PlanCheck[] = [
  ({ members, removedMembers }) => checkDuplicateNames([...removedMembers, ...members], true),
  ...departureChecks,
  clashingPorts,
  metricsPorts,
  sharedHosts,
  loopbackHosts,
  memberCount,
  ...kubernetesChecks,
];

/**
 * Refuses duplicate names. With `foldCase`, it also refuses names that differ only in case, because their files could
 * collide.
 */
export function checkDuplicateNames(
  items: PlanParts['members' | 'users' | 'roles' | 'profiles'],
  foldCase: boolean,
): PlanFinding[] {
  const first = new Map<string, { readonly path: PlanPath; readonly name: string }>();
  return items.flatMap(({ path, value }) => {
    const name = foldCase ? value.name.toLowerCase() : value.name;
    const earlier = first.get(name);
    if (earlier === undefined) {
      first.set(name, { path, name: value.name });
      return [];
    }
    const other = earlier.name === value.name ? '' : ` (${quoteValue(earlier.name)} differs in case only)`;
    const what = `${quoteValue(value.name)} is already the name of ${formatPlanPath(earlier.path)}${other}`;
    return [errorFinding([...path, 'name'], what)];
  });
}

/** Whether Quorate gives each member a host or pod of its own, with a metrics port. */
const hasOwnHosts = (run: PlanParts['run']): boolean => run !== undefined && run !== 'local' && run !== 'external';

interface Listener {
  readonly path: PlanPath;
  readonly host: string;
  readonly port: number;
  readonly what: string;
}

function listeners({ members, run }: PlanParts): Listener[] {
  return members.flatMap(({ path, value }) => {
    const host = canonicalHost(value.host);
    const peerHost = canonicalHost(peerHostOf(value));
    const own = [
      { path: [...path, 'clientPort'], host, port: value.clientPort, what: `client port of ${value.name}` },
      { path: [...path, 'peerPort'], host: peerHost, port: value.peerPort, what: `peer port of ${value.name}` },
    ];
    if (!hasOwnHosts(run)) return own;
    return [
      ...own,
      { path: [...path, 'clientPort'], host, port: metricsPort(value), what: `metrics port of ${value.name}` },
    ];
  });
}

/** Refuses ports that are used twice on a host. With run: local, a member with a host name listens on all addresses. */
function clashingPorts(parts: PlanParts): PlanFinding[] {
  const all = listeners(parts);
  const everywhere = (host: string): boolean => parts.run === 'local' && !isIpAddress(host) && host !== 'localhost';
  const sameHost = (a: string, b: string): boolean => a === b || everywhere(a) || everywhere(b);
  return all.flatMap((listener, index) => {
    const other = all
      .slice(0, index)
      .find((earlier) => earlier.port === listener.port && sameHost(earlier.host, listener.host));
    if (other === undefined) return [];
    const what = `port ${listener.port} on ${listener.host} is used twice: ${listener.what}, ${other.what}`;
    return [errorFinding(listener.path, what, 'use different ports; the metrics port is the client port + 2')];
  });
}

/** A member's addresses, each with its field. */
const addressesOf = (member: Member): readonly (readonly [field: string, address: string])[] => [
  ['host', member.host],
  ...(hasPeerNetwork(member) ? [['peerHost', peerHostOf(member)] as const] : []),
];

function sharedHosts({ members, run }: PlanParts): PlanFinding[] {
  if (!hasOwnHosts(run)) return [];
  return members.flatMap(({ path, value }, index) =>
    addressesOf(value).flatMap(([field, address]) => {
      const other = members
        .slice(0, index)
        .find((earlier) =>
          addressesOf(earlier.value).some(([, each]) => canonicalHost(each) === canonicalHost(address)),
        );
      if (other === undefined) return [];
      const what = `${address} is also the host of ${other.value.name}, but run: ${run} allows one member per host`;
      return [errorFinding([...path, field], what, 'use run: local for several members on one machine')];
    }),
  );
}

/** Refuses loopback addresses that members or clients on other hosts would have to use. */
function loopbackHosts({ members, run }: PlanParts): PlanFinding[] {
  if (run === undefined || run === 'external') return [];
  const alone = members.length < 2;
  const allHere = run === 'local' && members.every(({ value }) => isLoopback(peerHostOf(value)));
  if (alone || allHere) return [];
  const hint = 'use an address that other hosts can reach';
  return members.flatMap(({ path, value }) =>
    addressesOf(value)
      .filter(([, address]) => isLoopback(address))
      .map(([field, address]) =>
        errorFinding([...path, field], `the other members can't reach the loopback address ${address}`, hint),
      ),
  );
}

/** Refuses client ports for which there is no metrics port. */
function metricsPorts({ members, run }: PlanParts): PlanFinding[] {
  if (!hasOwnHosts(run)) return [];
  return members
    .filter(({ value }) => metricsPort(value) > 65_535)
    .map(({ path, value }) =>
      errorFinding([...path, 'clientPort'], `${value.clientPort} is too high: the metrics port is the client port + 2`),
    );
}

function memberCount({ memberCount: count }: PlanParts): PlanFinding[] {
  const tolerated = Math.floor((count - 1) / 2);
  if (count > 0 && count % 2 === 0) {
    const what = `${count} members tolerate ${pluralize(tolerated, 'failure')}, the same as ${pluralize(count - 1, 'member')}`;
    const hint = `add or remove a member, so that the cluster has ${count + 1} or ${count - 1}`;
    return [{ ...warningFinding(['members'], what, hint), isMinor: true }];
  }
  if (count <= 7) return [];
  return [
    warningFinding(
      ['members'],
      `with ${count} members each write waits for ${tolerated + 1} of them`,
      'use 3 or 5, at most 7',
    ),
  ];
}
