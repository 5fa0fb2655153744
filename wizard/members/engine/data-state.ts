import { isFolder, pathExists } from '#pki';
import type { Plan } from '../../plan/plan.ts';
import { engineFor, enginesByName } from './engines.ts';

/** The state of a member's Raft log and database. */
export type DataState = 'there' | 'missing' | "another engine's";

/** Damaged data counts as present: the member itself reports best what is wrong. */
export async function dataStateAt(plan: Plan, folder: string): Promise<DataState> {
  if (((await pathExists(folder)) && !(await isFolder(folder))) || (await engineFor(plan).hasData(folder)))
    return 'there';
  const others = await Promise.all(Object.values(enginesByName).map((engine) => engine.hasData(folder)));
  return others.includes(true) ? "another engine's" : 'missing';
}
