import { recordRestoredCluster } from '../../dir/restore-history.ts';
import { recordRevisionSettled } from '../../dir/restore-record.ts';
import type { Session } from '../../dir/session.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Engine } from './engine.ts';

/**
 * Call before any member stops.
 * @param folder - a member's restored data
 * @param version - of the engine that will run on it; undefined if it is unknown
 * @throws {@link WizardError} `files-refused` if that version can't start on the data
 */
export async function requireReadableData(engine: Engine, folder: string, version: string | undefined): Promise<void> {
  if (version === undefined) return;
  const [finding] = engine.checkRestoredData(await engine.storageVersion(folder), version);
  if (finding !== undefined)
    throw new WizardError('files-refused', `${finding.what}; no member was changed`, { hint: finding.hint });
}

/**
 * Call once all members have the restored data, and before they start.
 * @param folder - one member's copy
 */
export async function recordRestoredData(
  { dirState, now, engine }: Pick<Session, 'dirState' | 'now'> & { readonly engine: Engine },
  folder: string,
): Promise<void> {
  await recordRestoredCluster(dirState, (await engine.clusterId(folder)) ?? '', now());
  await recordRevisionSettled(dirState);
}
