import { connect, type Socket } from 'node:net';
import type { ExecutionContext } from 'ava';
import { maintenanceMethods } from '../../cluster/wire/services.ts';
import { Client } from './client.ts';
import { type ClusterOptions, type Member, startMembers } from './members.ts';

/** The cluster of one test, and its connections. */
export interface Scene {
  readonly leader: Member;
  readonly followers: readonly Member[];
  /** Connected to the leader. */
  readonly client: Client;
  /** Opens another connection, by default to the leader. */
  connect(member?: Member): Promise<Client>;
  /** Opens a TCP connection, by default to the leader's client port. */
  openSocket(url?: string): Socket;
}

export async function createScene(t: ExecutionContext, options: ClusterOptions): Promise<Scene> {
  const members = await startMembers(t, options);
  const leader = await findLeader(members);
  const connections: { destroy(): void }[] = [];
  t.teardown(() => {
    for (const connection of connections) connection.destroy();
  });
  const connectClient = async (member: Member = leader): Promise<Client> => {
    const client = new Client(member);
    connections.push(client.session);
    // Completes the exchange of settings, after which all limits apply.
    await Promise.race([client.get('k'), client.socketClosed]);
    return client;
  };
  const openSocket = (url: string = leader.url): Socket => {
    const { port, hostname } = new URL(url);
    const socket = connect(Number(port), hostname).on('error', () => undefined);
    connections.push(socket);
    return socket;
  };
  const followers = members.filter((member) => member !== leader);
  return { leader, followers, client: await connectClient(), connect: connectClient, openSocket };
}

async function findLeader(members: readonly Member[]): Promise<Member> {
  for (const member of members) {
    const client = new Client(member);
    const { leader, header } = await client.ask(maintenanceMethods.status, {});
    client.session.destroy();
    if (String(leader) === String(header?.memberId)) return member;
  }
  throw new Error('the cluster has no leader');
}
