// Brings the state of DIR into the present format. Until then, every read converts it in memory.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { DirState } from '../../dir/dir-state.ts';
import { findStateFiles } from '../../dir/migrations/state-files.ts';
import { updateState } from '../../dir/state.ts';

/** Writes state.json before it deletes the separate files, so the next call completes an interrupted one. */
export async function migrateDir(dirState: DirState): Promise<void> {
  const { dir } = dirState;
  const files = await findStateFiles(dir);
  if (files.length === 0) return;
  await updateState(dirState, (sections) => sections);
  for (const file of files) await rm(join(dir, file), { force: true });
}
