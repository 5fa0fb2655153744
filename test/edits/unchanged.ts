// Finds out what a command has changed.

import assert from 'node:assert/strict';
import { digests, readTree } from '../lifecycle/processes.ts';
import type { Cluster } from './cluster.ts';
import { processIds } from './observe.ts';

/** Members and the portal write these while no command runs. */
const volatilePaths = /\/(data|run|portal-state)$|-lock$/;

/** An apply records in these what the portal has done meanwhile. */
export const portalRecords = /(ledger\.mdb|history\.jsonl)$/;

/** @returns a function that lists the files in DIR that have changed since, and the members that have restarted */
export async function watchChanges(cluster: Cluster, ignored?: RegExp): Promise<() => Promise<string[]>> {
  const read = async () =>
    new Map([...digests(await readTree(cluster.dir, volatilePaths)), ...(await processIds(cluster))]);
  const before = await read();
  return async () => {
    const after = await read();
    const names = new Set([...before.keys(), ...after.keys()]);
    return [...names].filter((name) => before.get(name) !== after.get(name) && !ignored?.test(name));
  };
}

/** @returns a check that no file in DIR has changed, and no member has restarted */
export async function watchForChanges(cluster: Cluster, ignored?: RegExp): Promise<() => Promise<void>> {
  const listChanged = await watchChanges(cluster, ignored);
  return async () => {
    const changed = await listChanged();
    assert(changed.length === 0, `nothing should change, but these did: ${changed.join(', ')}`);
  };
}
