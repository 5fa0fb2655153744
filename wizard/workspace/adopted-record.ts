import { join } from 'node:path';
import * as z from 'zod';
import { publicMode, readTextIfPresent, replaceFile } from '#pki';
import { runFolder } from './layout.js';

// What `quorate deploy` has to know of a cluster that was set up by other means.

/** Names of the members that still run as they were set up. */
const shape = z.array(z.string());

export const adoptedRecord = (dir: string): string => join(dir, runFolder, 'adopted.json');

export async function recordAdopted(dir: string, members: Iterable<string>): Promise<void> {
  await replaceFile(adoptedRecord(dir), `${JSON.stringify([...members])}\n`, publicMode);
}

/** Call when a member was removed from the plan. */
export async function forgetAdopted(dir: string, name: string): Promise<void> {
  const members = await adoptedMembers(dir);
  if (members?.has(name))
    await recordAdopted(
      dir,
      [...members].filter((each) => each !== name),
    );
}

/** The members that `quorate deploy` has not taken over yet; undefined if Quorate set up the cluster. */
export async function adoptedMembers(dir: string): Promise<ReadonlySet<string> | undefined> {
  const text = await readTextIfPresent(adoptedRecord(dir));
  return text === undefined ? undefined : new Set(shape.parse(JSON.parse(text)));
}
