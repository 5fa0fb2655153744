import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { pathExists } from '#pki';
import type { DirState } from '../../../dir/dir-state.ts';
import { StateSection } from '../../../dir/state.ts';
import { type Member, peerHostOf } from '../../../plan/plan.ts';
import { logPath } from './member-log.ts';

// Records which local members have been part of the running cluster, and their addresses. Such a member must not start
// again without its data: it could vote a second time, and acknowledged writes would be lost.

const addressSchema = z.object({
  host: z.string(),
  peerHost: z.string().exactOptional(),
  clientPort: z.int(),
  peerPort: z.int(),
});
const section = new StateSection('localMembers', z.record(z.string(), addressSchema));

/** A member's address as the cluster knows it. */
type KnownAddress = Required<z.infer<typeof addressSchema>>;

export function rememberMembers(dirState: DirState, members: readonly Member[]): Promise<void> {
  const entries = members.map(
    ({ name, host, peerHost, clientPort, peerPort }) =>
      [name, { host, ...(peerHost && { peerHost }), clientPort, peerPort }] as const,
  );
  return section.update(dirState, (known) => ({ ...known, ...Object.fromEntries(entries) }));
}

/** Deletes the record of a removed member, so that a later member with the same name counts as new. */
export const forgetMember = (dirState: DirState, name: string): Promise<void> =>
  section.update(
    dirState,
    (known) => known && Object.fromEntries(Object.entries(known).filter(([each]) => each !== name)),
  );

/** Returns a member's recorded address. Undefined if no command has seen it join. */
export async function knownAddress(dirState: DirState, name: string): Promise<KnownAddress | undefined> {
  const known = (await section.read(dirState)) ?? {};
  const address = Object.hasOwn(known, name) ? known[name] : undefined;
  return address && { ...address, peerHost: peerHostOf(address) };
}

/** Matches the line that both engines log once the cluster has accepted the member. */
const published = /\bpublished .*\bto cluster\b/;

/** Whether the member has been part of the cluster. Its log is searched too, because its join may be unrecorded. */
export async function wasMember(dirState: DirState, name: string): Promise<boolean> {
  if ((await knownAddress(dirState, name)) !== undefined) return true;
  const log = logPath(dirState.dir, name);
  if (!(await pathExists(log))) return false;
  for await (const line of createInterface({ input: createReadStream(log) })) if (published.test(line)) return true;
  return false;
}
