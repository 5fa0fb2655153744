import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { writeRecord } from '../../wizard/dir/applied-plan.ts';
import { onDisk } from '../../wizard/dir/dir-state.ts';

/** Makes the plan file count as applied, for a fixture that has written DIR's files without a command. */
export const recordPlan = async (dir: string): Promise<void> =>
  writeRecord(onDisk(dir), await readFile(join(dir, 'quorate.yaml'), 'utf8'));
