import { type Access, accessOf, type Client, withoutPassword } from './clients.ts';
import type { Member, World } from './world.ts';

/** What one client can do at one member that responds. */
export interface Observation extends Access {
  readonly client: Client;
  readonly member: Member;
  /** Whether it is in Quorate's CRL. */
  readonly isRevoked: boolean;
  /**
   * Whether it is revoked, and gives access on its own, or together with a password that is useless without a
   * certificate.
   */
  readonly revocationFails: boolean;
}

/** A client whose access was ended also tries its certificate without its password. */
async function observeOne(world: World, client: Client, member: Member, isRevoked: boolean): Promise<Observation> {
  const whole = await accessOf(client, member.endpoint);
  const triesAlone = (isRevoked || client.isRemoved) && client.credentials.login !== undefined;
  const alone = triesAlone ? await accessOf(client, member.endpoint, withoutPassword(client.credentials)) : whole;
  const prefixes = [...new Set([...whole.prefixes, ...alone.prefixes])];
  const dueToCertificate = world.cluster.flags.certificates === 'ignored' ? alone.prefixes : prefixes;
  const revocationFails = isRevoked && dueToCertificate.length > 0;
  return { client, member, connects: whole.connects, prefixes, isRevoked, revocationFails };
}

export async function observe(world: World): Promise<Observation[]> {
  const revoked = await world.revokedClients();
  const observations: Observation[] = [];
  for (const client of world.clients) {
    const atMembers = world.responding().map((member) => observeOne(world, client, member, revoked.includes(client)));
    observations.push(...(await Promise.all(atMembers)));
  }
  return observations;
}

export const describeObservation = ({ client, member, connects, prefixes }: Observation): string =>
  `${client.label} ${connects ? `can write to ${prefixes.join(' and ') || 'nothing'}` : 'is rejected'} at ${member.name}`;
