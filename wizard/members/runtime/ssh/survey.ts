// Logs in to servers that are in no plan yet, and finds their addresses. Changes nothing.

import { lookup } from 'node:dns/promises';
import { hostScript } from '#templates';
import type { Session } from '../../../dir/session.ts';
import { canonicalHost, isIpAddress } from '../../../plan/address.ts';
import { chooseAddresses, type ServerNetwork } from '../../../plan/server-addresses.ts';
import type { ServerList, TypedServer } from '../../../plan/server-list.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { asHostError, connectAll } from './connect.ts';
import type { HostConnection } from './connection.ts';
import { readFactLines } from './fact-lines.ts';
import { SshChannel } from './ssh.ts';
import { connectionTo } from './ssh-pool.ts';
import { isOwnHost, ownAddresses } from './this-machine.ts';

export interface ServerFacts extends ServerNetwork {
  /** The server as the user typed it, or `this machine`. */
  readonly destination: string;
  readonly isThisMachine: boolean;
  /** The server's operating system and processor, and how commands become root there. */
  readonly description: string;
  /** The server's own address that was chosen for its member. */
  readonly address: string;
}

export const resolveHost = (host: string): Promise<readonly string[]> =>
  lookup(host, { all: true }).then(
    (found) => found.filter(({ address }) => !address.includes('%')).map(({ address }) => canonicalHost(address)),
    () => [],
  );

async function describe(
  { host }: TypedServer,
  connection: HostConnection,
  signal: AbortSignal,
): Promise<Omit<ServerFacts, 'address'>> {
  const { channel, destination, privilege } = connection;
  const isThisMachine = !(channel instanceof SshChannel);
  const { all, one } = readFactLines(await connection.runUnprivileged(hostScript('survey'), [], { signal }));
  const sshHost = (isThisMachine ? undefined : await channel.configuredHost(signal)) ?? host;
  const own = [...all('address'), ...(isThisMachine ? ownAddresses() : [])].filter(
    (each) => isIpAddress(each) && !each.includes('%'),
  );
  const system = one('system')?.replace(' GNU/Linux', '').trim() ?? 'unknown system';
  return {
    destination,
    isThisMachine,
    description: `${system}, ${one('architecture')}, ${privilege}`,
    sshHost,
    resolved: await resolveHost(sshHost),
    own: [...new Set(own.map(canonicalHost))],
  };
}

/**
 * Logs in to the servers, and collects their facts. ssh and sudo may prompt. Call it within `withSshPool`.
 * @returns For each server, its facts or the reason why it can't be used.
 */
export async function surveyServers(
  { servers, ssh }: ServerList,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
): Promise<readonly (ServerFacts | WizardError)[]> {
  const hosts = servers.map((server) => {
    const { destination, host } = server;
    // With a user, a port or a jump host, even localhost may lead to another machine.
    const local = destination === host && (ssh.port ?? ssh.jump) === undefined && isOwnHost(host);
    return {
      server,
      connection: connectionTo({ cluster: { ssh } }, { name: destination, host, ssh: destination, local }, dir),
    };
  });
  const failures = await connectAll(hosts, signal);
  const results = await mapConcurrent(
    hosts,
    async (each) => failures.get(each) ?? describe(each.server, each.connection, signal).catch(asHostError),
  );
  const reached = results.flatMap((result) => (result instanceof WizardError ? [] : [result]));
  const addresses = chooseAddresses(reached);
  return results.map((result) => {
    if (result instanceof WizardError) return result;
    const address = addresses[reached.indexOf(result)];
    if (address !== undefined) return { ...result, address };
    return new WizardError(
      'host-unfit',
      `${result.destination}: it has the same addresses as another of these servers`,
      {
        hint: 'name each server once',
      },
    );
  });
}
