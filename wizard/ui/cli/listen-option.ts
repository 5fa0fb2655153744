// Converts `--listen` to the addresses of local members and their portal.

import { findFreePort, type PortProbe, probePort } from '../../members/runtime/ports.ts';
import { resolveHost } from '../../members/runtime/ssh/survey.ts';
import { isForeignAddress, isOwnHost } from '../../members/runtime/ssh/this-machine.ts';
import { isIpAddress, isLoopback, isUnspecified } from '../../plan/address.ts';
import type { FieldEdit } from '../../plan/field-edits.ts';
import { type Member, type Plan, peerHostOf } from '../../plan/plan.ts';
import { hostRule } from '../../plan/rules.ts';
import { defaultPortal, newPortalGraceDays } from '../../plan/values.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { usageError } from '../../util/errors/usage.ts';
import { detectHostAddress } from '../../util/host-address.ts';

export type LocalAddress = Pick<Member, 'host' | 'listen'>;

export const defaultListenAddress = '127.0.0.1';

export function splitListenOption(text: string): { readonly address: string; readonly port: string | undefined } {
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(text) ?? [];
  return { address: bracketed ?? plain ?? text, port };
}

/**
 * Returns the address fields for a listen address. Clients can't connect to 0.0.0.0, so in that case `host`, which kits
 * and links use, is this machine's own address.
 */
export const addressFor = (listen: string): LocalAddress =>
  isUnspecified(listen) ? { host: detectHostAddress() ?? listen, listen } : { host: listen };

export const portalAt = ({ host, listen = host }: LocalAddress, port: number): object => ({
  host,
  port,
  ...(isIpAddress(listen) && { listen }),
  graceDays: newPortalGraceDays,
});

export async function checkListenAddress(listen: string, probe: PortProbe): Promise<Finding | undefined> {
  const { host } = addressFor(listen);
  const finding = hostRule(host);
  if (finding !== undefined || !isIpAddress(host) || listen === defaultListenAddress) return finding;
  if ((await probe(listen, 0)) === undefined) return undefined;
  const own = detectHostAddress(host) ?? defaultListenAddress;
  return { what: `${listen} is not an address of this machine`, hint: `use one that it has, such as ${own}` };
}

const editsBelow = (path: FieldEdit['path'], fields: object): FieldEdit[] =>
  Object.entries(fields).map(([field, value]) => ({ path: [...path, field], value: value ?? null }));

/**
 * Returns a member's peer address after it moves to `host`. Peer traffic that used the old address moves to loopback,
 * where later address changes don't affect it.
 */
function peerHostAfterMove(member: Member, host: string): string {
  const peerHost = peerHostOf(member);
  const isLeft = member.peerHost === undefined && member.host !== host && !isLoopback(peerHost);
  return isLeft ? defaultListenAddress : peerHost;
}

/**
 * Returns the fields that move a member to a new address. If its peer address is loopback, it also keeps serving
 * existing kits there.
 */
function memberFields(member: Member, { host, listen }: LocalAddress): object {
  const peerHost = peerHostAfterMove(member, host);
  const fields = { host, listen, peerHost: peerHost === host ? undefined : peerHost };
  if (member.host === host || isLoopback(member.host) || isForeignAddress(member.host)) return fields;
  // Keep the old address in the certificate: until the member restarts, it serves the new certificate there.
  return { ...fields, addresses: [...new Set([...member.addresses, member.host])] };
}

async function portalEdits({ portal }: Plan, address: LocalAddress): Promise<readonly FieldEdit[]> {
  const { host, listen = host } = address;
  if (portal === undefined) {
    if (isLoopback(host)) return [];
    return [{ path: ['portal'], value: portalAt(address, await findFreePort(listen, defaultPortal.port, probePort)) }];
  }
  const isInPlace = portal.host === host || (isLoopback(portal.host) && isLoopback(host));
  // Clearing `listen` makes the portal listen on all addresses, so that existing kits and links still reach it.
  return isInPlace ? [] : editsBelow(['portal'], { host, listen: undefined });
}

/** Parses the address of `--listen`, and fails unless it belongs to this machine. */
async function parseOwnAddress(listen: string): Promise<LocalAddress> {
  const finding = await checkListenAddress(listen, probePort);
  if (finding !== undefined) throw usageError(finding.what, finding.hint);
  if (!isIpAddress(listen) && !(await resolveHost(listen)).some(isOwnHost))
    throw usageError(`${listen} does not resolve to this machine`, 'use its IP address');
  return addressFor(listen);
}

/**
 * Returns the plan edits that move an existing local cluster and its portal to another address.
 * @param option - The value of `--listen`: ADDRESS or ADDRESS:PORT.
 */
export async function listenEdits(plan: Plan, option: string): Promise<readonly FieldEdit[]> {
  if (plan.cluster.run !== 'local')
    throw usageError('--listen is for members on this machine', "for others: --set 'members[NAME].host=ADDRESS'");
  const { address: listen, port } = splitListenOption(option);
  const address = await parseOwnAddress(listen);
  const keepsPorts = port === undefined || Number(port) === plan.members[0]?.clientPort;
  const ofMembers = plan.members.flatMap((member, index) => {
    const clientPort = Number(port) + 2 * index;
    const ports = keepsPorts ? {} : { clientPort, peerPort: clientPort + 1 };
    return editsBelow(['members', index], { ...memberFields(member, address), ...ports });
  });
  return [...ofMembers, ...(await portalEdits(plan, address))];
}
