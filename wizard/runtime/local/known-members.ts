import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { pathExists } from '#pki';
import { StateSection } from '../../dir/state.js';
import { type Member, peerHostOf } from '../../plan/plan.js';
import { logPath } from './member-log.js';

// Records that a member was part of the running cluster, and its address. Without its data it must not start again under the same
// identity: it could vote a second time, and acknowledged writes would be lost.

const addressSchema = z.object({
  host: z.string(),
  peerHost: z.string().exactOptional(),
  clientPort: z.int(),
  peerPort: z.int(),
});
const section = new StateSection('localMembers', z.record(z.string(), addressSchema));

/** The address that the cluster knows. */
type KnownAddress = Required<z.infer<typeof addressSchema>>;

export function rememberMembers(dir: string, members: readonly Member[]): Promise<void> {
  const entries = members.map(
    ({ name, host, peerHost, clientPort, peerPort }) =>
      [name, { host, ...(peerHost && { peerHost }), clientPort, peerPort }] as const,
  );
  return section.update(dir, (known) => ({ ...known, ...Object.fromEntries(entries) }));
}

/** After the member was removed: the next one of its name is another member. */
export const forgetMember = (dir: string, name: string): Promise<void> =>
  section.update(dir, (known) => known && Object.fromEntries(Object.entries(known).filter(([each]) => each !== name)));

/** Undefined for a member that was never part of the cluster, or only under an earlier version. */
export async function knownAddress(dir: string, name: string): Promise<KnownAddress | undefined> {
  const known = (await section.read(dir)) ?? {};
  const address = Object.hasOwn(known, name) ? known[name] : undefined;
  return address && { ...address, peerHost: peerHostOf(address) };
}

/** Both engines log it once the cluster has accepted the member. */
const published = /\bpublished .*\bto cluster\b/;

/** Whether it was part of the cluster: as recorded, or by its log where an earlier version started it. */
export async function wasMember(dir: string, name: string): Promise<boolean> {
  if ((await knownAddress(dir, name)) !== undefined) return true;
  const log = logPath(dir, name);
  if (!(await pathExists(log))) return false;
  for await (const line of createInterface({ input: createReadStream(log) })) if (published.test(line)) return true;
  return false;
}
