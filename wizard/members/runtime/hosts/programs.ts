// What DIR remembers about the hosts' programs, where the hosts can't report it.

import * as z from 'zod';
import type { DirState } from '../../../dir/dir-state.ts';
import { StateSection } from '../../../dir/state.ts';
import { version } from '../../../version.ts';
import type { Release } from '../../packaging/release.ts';
import { isStillChosen } from '../../packaging/reuse.ts';
import type { HostPrograms } from '../runtime.ts';

const programsSchema = z.object({
  node: z.string().exactOptional(),
  quorate: z.string().exactOptional(),
  chosen: z.record(z.string(), z.string()).exactOptional(),
});

const section = new StateSection('programs', programsSchema);

export const readPrograms = async (dirState: DirState): Promise<HostPrograms> => (await section.read(dirState)) ?? {};

/** Records the releases that `--program` has named. Call it before a host gets one, in case of an interruption. */
export async function recordChosenReleases(dirState: DirState, releases: readonly Release[]): Promise<void> {
  const added = releases.filter(({ isChosen }) => isChosen === true).map(({ id }) => [id, version()]);
  if (added.length === 0) return;
  await section.update(dirState, (known) => {
    const kept = Object.entries(known?.chosen ?? {}).filter(([, chosenWith]) => isStillChosen(chosenWith, version()));
    return { ...known, chosen: Object.fromEntries([...kept, ...added]) };
  });
}

/** Records the versions in the releases that the hosts have after a complete rollout. */
export async function recordVersions(dirState: DirState, releases: readonly Release[]): Promise<void> {
  const release = releases.find(({ nodeVersion }) => nodeVersion !== undefined && nodeVersion !== 'unknown');
  if (release?.nodeVersion === undefined) return;
  const versions = { node: release.nodeVersion, quorate: release.version };
  await section.update(dirState, (known) => ({ ...known, ...versions }));
}
