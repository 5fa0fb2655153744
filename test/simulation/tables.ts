import { createHash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import type { MemberState } from '../../cluster/member/state.ts';
import * as file from '../../cluster/store/tables/data-file.ts';

export const copyState = (state: MemberState, path: string): Promise<void> =>
  state.withSnapshot(path, (source) => writeFile(path, source.read(0, source.size)));

/** A digest of every table of the state, by name, taken from a copy of its file: what is on the disk counts. */
export async function tableDigests(state: MemberState, copy: string): Promise<Readonly<Record<string, string>>> {
  await state.commit();
  await copyState(state, copy);
  const root = file.openLmdb(copy, { readOnly: true });
  try {
    const digests: Record<string, string> = { applied: `${file.readAppliedIndex(file.openBackendTable(root))}` };
    for (const name of file.tableNames(root)) {
      const hash = createHash('sha256');
      let rows = 0;
      for (const { key, value } of file.openLmdbTable(root, name).getRange()) {
        hash.update(`${key.length} ${value.length} `).update(key).update(value);
        rows += 1;
      }
      // A table that is empty and one that was never made are the same.
      if (rows > 0) digests[name] = hash.digest('hex');
    }
    return digests;
  } finally {
    await root.close();
    await rm(copy, { force: true });
    await rm(`${copy}-lock`, { force: true });
  }
}
