import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { planFile } from '../../dir/layout.ts';
import { dirOfProcess } from '../../dir/pid-files.ts';
import { isIpAddress } from '../../plan/address.ts';
import { hasPeerNetwork, localPorts, type Member, type Plan, peerHostOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { commandOn } from '../../util/errors/hints.ts';
import type { MemberFault } from './runtime.ts';

// Whether ports of this machine are free for its members. Checked before anything is written.

/** Tests a port by listening on it briefly. Resolves to the problem, or to undefined if the port is free. */
export type PortProbe = (host: string, port: number) => Promise<Finding | undefined>;

const explanations: Readonly<Record<string, readonly [what: string, hint: string]>> = {
  EADDRINUSE: ['is in use', 'choose another port, or stop what listens there (ss -ltnp shows it)'],
  EADDRNOTAVAIL: [
    'is not an address of this machine',
    'run: local is for members on this machine; 127.0.0.1 always works',
  ],
  EACCES: ['is not allowed for this user', 'choose a port above 1023'],
  ENOTFOUND: ['does not resolve', 'choose an address of this machine'],
};

/** Names the process that holds a port. Loads the cluster module on demand. */
const holderOf = async (port: number): Promise<string | undefined> => (await import('#cluster')).findPortOwner(port);

/** Returns a hint to stop the port's holder, if that is a member of another local cluster. */
function otherCluster(holder: string | undefined): string | undefined {
  const [, pid] = /\(pid (\d+)\)$/.exec(holder ?? '') ?? [];
  const dir = pid === undefined ? undefined : dirOfProcess(Number(pid));
  if (dir === undefined || !existsSync(join(dir, planFile))) return undefined;
  return `choose another port, or stop the cluster that uses it: ${commandOn(dir, 'down')}`;
}

export const probePort: PortProbe = (host, port) =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', async (error: NodeJS.ErrnoException) => {
      const [what, hint] = explanations[error.code ?? ''] ?? [
        `can't be listened on (${error.message})`,
        'choose another',
      ];
      const holder = error.code === 'EADDRINUSE' ? await holderOf(port) : undefined;
      const by = holder === undefined ? '' : ` by ${holder}`;
      resolve({ what: `${host} port ${port} ${what}${by}`, hint: otherCluster(holder) ?? hint });
    });
    // A member that is reached by name listens on every address.
    server.listen({ host: isIpAddress(host) || host === 'localhost' ? host : '0.0.0.0', port, exclusive: true }, () =>
      server.close(() => resolve(undefined)),
    );
  });

/** Why a member can't use its ports; undefined when it can. */
export async function probeMemberPorts(
  member: Pick<Member, 'host' | 'peerHost' | 'listen' | 'clientPort' | 'peerPort'>,
  probe: PortProbe,
): Promise<Finding | undefined> {
  const host = member.listen ?? member.host;
  const peerHost = hasPeerNetwork(member) ? peerHostOf(member) : host;
  return (await probe(host, member.clientPort)) ?? (await probe(peerHost, member.peerPort));
}

const maxAttempts = 20;
const stride = 10;

/** The usual port, or the next one that is free. */
export async function findFreePort(host: string, usual: number, probe: PortProbe): Promise<number> {
  for (let port = usual; port < usual + maxAttempts; port += 1)
    if ((await probe(host, port)) === undefined) return port;
  return usual;
}

/** The usual ports of the n-th local member, or the next pair that is free and not `taken`. */
export async function findFreePorts(
  index: number,
  host: string,
  taken: ReadonlySet<number>,
  probe: PortProbe,
): Promise<{ clientPort: number; peerPort: number }> {
  const usual = localPorts(index);
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const ports = { clientPort: usual.clientPort + attempt * stride, peerPort: usual.peerPort + attempt * stride };
    const own = taken.has(ports.clientPort) || taken.has(ports.peerPort);
    if (!own && (await probeMemberPorts({ host, ...ports }, probe)) === undefined) return ports;
  }
  return usual;
}

/**
 * Gives members whose ports are in use the next free ones.
 * @param say - Reports each port in use and its replacement.
 */
export async function withFreePorts(plan: Plan, probe: PortProbe, say: (text: string) => void): Promise<Plan> {
  const members: Member[] = [];
  for (const [index, member] of plan.members.entries()) {
    const taken = new Set(members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]));
    const finding = await probeMemberPorts(member, probe);
    const ports = finding === undefined ? member : await findFreePorts(index, member.host, taken, probe);
    if (finding !== undefined)
      say(`${finding.what}: ${member.name} gets ports ${ports.clientPort} and ${ports.peerPort}`);
    members.push({ ...member, clientPort: ports.clientPort, peerPort: ports.peerPort });
  }
  return { ...plan, members };
}

/**
 * Checks that the members' ports are free.
 * @throws {@link WizardError} `port-in-use` if any can't be used. The message names each such port, and the process
 *   that holds it if that is visible.
 */
export async function checkPorts(members: readonly Member[]): Promise<void> {
  const faults = (await Promise.all(members.map(portFault))).filter((fault) => fault !== undefined);
  const [first] = faults;
  if (first === undefined) return;
  const what = faults.map(({ name, why }) => `member ${name}: ${why}`).join('; ');
  throw new WizardError('port-in-use', what, { hint: first.next });
}

export async function portFault(member: Member): Promise<MemberFault | undefined> {
  const finding = await probeMemberPorts(member, probePort);
  if (finding === undefined) return undefined;
  return { name: member.name, why: finding.what, next: finding.hint ?? 'choose another port' };
}
