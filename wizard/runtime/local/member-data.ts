// Inspects the data of members on this machine, and changes nothing.

import { type DataState, dataStateAt } from '../../engine/data-state.js';
import { engineFor } from '../../engine/engines.js';
import type { Member, Plan } from '../../plan/plan.js';
import { localDataFolder } from './launch.js';

export const dataState = (plan: Plan, dir: string, member: Member): Promise<DataState> =>
  dataStateAt(plan, localDataFolder(plan, member, dir));

/** The id of the cluster that the data belongs to; undefined where it is unknown. */
export const readClusterId = (plan: Plan, dir: string, member: Member): Promise<string | undefined> =>
  engineFor(plan)
    .clusterId(localDataFolder(plan, member, dir))
    .catch(() => undefined);
