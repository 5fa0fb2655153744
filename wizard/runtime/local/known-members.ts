import { createReadStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { isTaken, privateMode, readTextIfPresent, replaceFile } from '#pki';
import type { Member } from '../../plan/plan.js';
import { runFolder } from '../../workspace/layout.js';
import { logPath } from './member-log.js';

// DIR/run/NAME.member records that a member was part of the running cluster, and its address. Without its data it must not start
// again under the same identity: it could vote a second time, and acknowledged writes would be lost.

const path = (dir: string, name: string): string => join(dir, runFolder, `${name}.member`);

/** The address that the cluster knows. */
type KnownAddress = Pick<Member, 'host' | 'clientPort' | 'peerPort'>;

export const remember = (dir: string, { name, host, clientPort, peerPort }: Member): Promise<void> =>
  replaceFile(path(dir, name), `${JSON.stringify({ host, clientPort, peerPort })}\n`, privateMode);

/** Records all members except unavailable ones, whose new address the cluster has not accepted. */
export async function rememberAll(
  dir: string,
  members: readonly Member[],
  without: readonly { readonly name: string }[],
): Promise<void> {
  for (const member of members) if (!without.some(({ name }) => name === member.name)) await remember(dir, member);
}

/** After the member was removed, or the cluster starts over: the next one of its name is another member. */
export const forget = (dir: string, name: string): Promise<void> => rm(path(dir, name), { force: true });

/** Undefined for a member that was never part of the cluster, or only under an earlier version. */
export async function knownAddress(dir: string, name: string): Promise<KnownAddress | undefined> {
  try {
    return JSON.parse((await readTextIfPresent(path(dir, name))) ?? '') as KnownAddress;
  } catch {
    return undefined;
  }
}

/** Both engines log it once the cluster has accepted the member. */
const published = /\bpublished .*\bto cluster\b/;

/** Whether it was part of the cluster: as recorded, or by its log where an earlier version started it. */
export async function wasMember(dir: string, name: string): Promise<boolean> {
  if (await isTaken(path(dir, name))) return true;
  const log = logPath(dir, name);
  if (!(await isTaken(log))) return false;
  for await (const line of createInterface({ input: createReadStream(log) })) if (published.test(line)) return true;
  return false;
}
