// The files in DIR/run that identify background processes other than members.

import { join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import { parseJson } from '../util/input.ts';
import { runFolder } from './layout.ts';
import { isOnThisMachine, mayBeAlive, type ProcessIdentity } from './process-identity.ts';

const recordSchema = z.object({
  pid: z.int().positive(),
  host: z.string(),
  started: z.string(),
  machine: z.string().exactOptional(),
});

/** Returns undefined if the file is missing or damaged, or names a process on another machine. */
export async function readProcessRecord(path: string): Promise<ProcessIdentity | undefined> {
  const record = parseJson(recordSchema, (await readTextIfPresent(path)) ?? '');
  return record !== undefined && isOnThisMachine(record) ? record : undefined;
}

export const endDateProcessPath = (dir: string): string => join(dir, runFolder, 'end-dates.json');

/** Returns the process that ends grants on local members of etcd, if it runs. */
export async function findEndDateProcess(dir: string): Promise<ProcessIdentity | undefined> {
  const record = await readProcessRecord(endDateProcessPath(dir));
  return record !== undefined && mayBeAlive(record) ? record : undefined;
}
