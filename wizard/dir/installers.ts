// The installers that were written.

import * as z from 'zod';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const optionalText = z.string().optional();

const recordSchema = z.object({
  member: z.string(),
  /** A digest of the member's files that the installer contains. */
  digest: z.string(),
  release: z.object({ etcd: optionalText, program: optionalText, node: optionalText, architecture: optionalText }),
});

/** Those in DIR, by the installer's path relative to DIR. */
export const installersSection = new StateSection('installers', z.record(z.string(), recordSchema));

/** Set once an installer was written, to any folder. */
export const packagedSection = new StateSection('packaged', z.literal(true));

/** Whether installers may have been run. Users delete them afterwards, so it does not matter whether they still exist. */
export const hasInstallers = async (dirState: DirState): Promise<boolean> =>
  ((await packagedSection.read(dirState)) ?? (await installersSection.read(dirState))) !== undefined;
