// Records in DIR that the members of etcd owe a restart. Every change that ends access from DIR goes through here.

import { isDeepStrictEqual } from 'node:util';
import { type Loss, newOwedRestart, type OwedRestart, owedRestartsSection } from '../../dir/owed-restarts.ts';
import { readDirPlan } from '../../dir/plan-store.ts';
import { engineFor } from '../../members/engine/engines.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasCluster, type Plan } from '../../plan/plan.ts';
import { beginWork } from '../../util/errors/work.ts';
import { migrateOwedRestarts, readEarlierRestarts } from '../migrations/open-connections.ts';
import { findReachableMembers, type ObserverSite, observeMembers } from './observe.ts';
import { settleEntry } from './settle.ts';

type RecordSite = Pick<Workspace, 'plan' | 'dir' | 'dirState' | 'now'>;

/** Whether the members keep serving what was open when access ended. */
export const keepsConnections = (plan: Plan): boolean => hasCluster(plan) && !engineFor(plan).closesRevokedConnections;

export async function readOwedRestarts({ plan, dirState, now }: RecordSite): Promise<readonly OwedRestart[]> {
  if (!keepsConnections(plan)) return [];
  // Upkeep adds entries without DIR's lock, and no command may overlook one.
  dirState.stateFile.refresh();
  return (await owedRestartsSection.read(dirState)) ?? readEarlierRestarts(plan, dirState, now());
}

async function update(
  { plan, dirState, now }: RecordSite,
  change: (present: readonly OwedRestart[]) => OwedRestart[],
): Promise<void> {
  await migrateOwedRestarts(plan, dirState, now());
  await owedRestartsSection.update(dirState, (present = []) => change(present));
}

/** Replaces each entry by what `settle` has returned for it, unless it has changed since it was read. */
export async function saveOwedRestarts(
  site: RecordSite,
  settled: ReadonlyMap<OwedRestart, OwedRestart | undefined>,
): Promise<void> {
  const changed = [...settled].filter(([entry, next]) => !isDeepStrictEqual(entry, next));
  if (changed.length === 0) return;
  const byId = new Map(changed.map(([entry, next]) => [entry.id, { entry, next }]));
  await update(site, (present) =>
    present.flatMap((entry) => {
      const found = byId.get(entry.id);
      return found !== undefined && isDeepStrictEqual(found.entry, entry) ? (found.next ?? []) : entry;
    }),
  );
}

/** Call it before certificates are revoked. The members are observed once they have the revocation list. */
export async function oweRestarts(site: RecordSite, losses: readonly Loss[]): Promise<readonly OwedRestart[]> {
  const entries = losses.flatMap((loss) => (loss.users.length === 0 ? [] : newOwedRestart(loss, site.now())));
  if (entries.length === 0 || !keepsConnections(site.plan)) return [];
  beginWork();
  await update(site, (present) => [...present, ...entries]);
  return entries;
}

/**
 * Makes a change in the store by which these users lose read access or a password. The members are observed right
 * afterwards, so that any later restart counts, and watches that start later do not.
 */
export async function oweInDir<Result>(
  site: RecordSite & ObserverSite,
  users: readonly string[],
  change: () => Promise<Result>,
): Promise<Result> {
  const [entry] = await oweRestarts(site, [{ kind: 'watches', users: [...users] }]);
  // The restart stays owed even if this DIR is lost, as that of a cancelled pipeline job is.
  if (site.runtime.driver.kind === 'ssh') await site.runtime.driver.storeCopyAhead(site);
  const result = await change();
  if (entry === undefined) return result;
  const observed = await observeMembers(site, await findReachableMembers(site, site.plan.members));
  const next = settleEntry(entry, observed);
  await update(site, (present) => [...present.filter(({ id }) => id !== entry.id), ...(next ? [next] : [])]);
  return result;
}

/** Deletes the entries of a holder who has lost nothing after all, because the change was undone. */
export async function withdrawOwedRestarts(site: RecordSite, holder: string): Promise<void> {
  const own = (await readOwedRestarts(site)).filter(({ users }) => users.includes(holder));
  await saveOwedRestarts(site, new Map(own.map((entry) => [entry, undefined])));
}

/** Like `oweInDir`, for a caller without a workspace. */
export async function oweInDirAt<Result>(
  { dir, dirState, signal }: Pick<Workspace, 'dir' | 'dirState' | 'signal'>,
  users: readonly string[],
  change: () => Promise<Result>,
): Promise<Result> {
  const { plan } = (await readDirPlan({ dirState })) ?? {};
  if (plan === undefined) return change();
  return oweInDir({ plan, dir, dirState, signal, now: () => new Date(), runtime: runtimeFor(plan) }, users, change);
}
