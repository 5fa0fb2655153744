// What is observed, and what is refused, before the changes of an apply are listed.

import { usersMissingFromPlan } from '../../access/records/roster.ts';
import { type ApplyStep, computePendingSteps } from '../../artifacts/apply.ts';
import type { DamagedKit } from '../../artifacts/damaged-kits.ts';
import { isReplacingData } from '../../dir/staged-data.ts';
import { withUserProgress } from '../../dir/user-progress.ts';
import { checkSettings } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Change } from '../edits/change.ts';
import { findRefusedInputs } from '../edits/inputs.ts';
import { findMissingMembers, findRefusedEdits } from '../edits/refusals.ts';
import { findAddedMembers } from '../member-state/added.ts';
import { findDepartures } from '../member-state/departures.ts';
import { type LiveMembers, observeLiveMembers, rejectSplitCluster } from '../member-state/live.ts';
import { observeStage } from '../member-state/stage.ts';
import type { ListOptions } from './listing.ts';
import { localMembers } from './members/local.ts';
import { manualMembers } from './members/manual.ts';
import type { MemberUpdater } from './members/updater.ts';
import { startsFromFiles } from './phases/next-start.ts';
import type { Observation } from './phases/phase.ts';
import { listPkiChanges } from './phases/pki.ts';

/** Refuses to apply the plan to a split cluster or after an interrupted restore, which both need `quorate recover`. */
async function checkApplicable({ dir }: Workspace, live: LiveMembers): Promise<void> {
  rejectSplitCluster(live);
  if (await isReplacingData(dir))
    throw new WizardError('unhealthy', 'a restore was interrupted', { hint: [{ command: ['recover'] }] });
}

/** A running cluster that Quorate never installed is left to the user, because it may have no SSH access. */
async function selectUpdater({ dirState, runtime: { driver } }: Workspace, live: LiveMembers): Promise<MemberUpdater> {
  const manager = await driver.manager(dirState);
  if (manager === 'local') return localMembers;
  const isNew = driver.kind === 'ssh' && live.serving.length === 0;
  const isOwn = (manager === 'ssh' || isNew) && (await driver.foreignMembers(dirState)).length === 0;
  return isOwn ? (await import('./members/hosts.ts')).hostMembers : manualMembers;
}

async function compareFiles({ plan, dirState, now, report }: Workspace) {
  const damaged = new Map<string, DamagedKit>();
  const onDamagedKit = (kit: DamagedKit): void => void damaged.set(kit.user, kit);
  const steps = await withUserProgress(report, plan.access, () =>
    computePendingSteps(plan, dirState, now(), { dropsRoots: true, onDamagedKit }),
  );
  return { steps, damagedKits: [...damaged.values()] };
}

/**
 * Observes DIR and the members, and changes nothing. If it finds refused edits, the observation has nothing to apply.
 * @param knownSteps - The pending steps for DIR's files, if the caller already has them.
 */
export async function observe(
  workspace: Workspace,
  options: ListOptions,
  knownSteps?: readonly ApplyStep[],
): Promise<{ readonly observed: Observation; readonly refused: readonly Change[] }> {
  const live = options.observed?.live ?? (await observeLiveMembers(workspace));
  const pkiChanges = await listPkiChanges(workspace);
  const empty: Observation = {
    ...options,
    live,
    pkiChanges,
    isIdle: false,
    updater: manualMembers,
    added: [],
    departures: [],
    steps: [],
    damagedKits: [],
    missingUsers: [],
  };
  const refusedEdits = [
    ...(await findRefusedEdits(workspace, live)),
    ...(await findMissingMembers(workspace, live)),
    ...pkiChanges.filter(({ outcome }) => outcome === 'refused'),
  ];
  if (refusedEdits.length > 0) return { observed: empty, refused: refusedEdits };

  const isIdle =
    options.starts === false && startsFromFiles(await observeStage(workspace, { live, inspectsHosts: true }));
  if (options.depth === 'full') {
    if (!isIdle) await checkApplicable(workspace, live);
    await checkSettings(workspace);
  }
  const added = await findAddedMembers(workspace, live);
  const departures = await findDepartures(workspace, live);
  const files = knownSteps === undefined ? await compareFiles(workspace) : { steps: knownSteps };
  const refusedInputs = await findRefusedInputs(workspace, files.steps);
  if (refusedInputs.length > 0) return { observed: empty, refused: refusedInputs };

  const updater = isIdle ? manualMembers : await selectUpdater(workspace, live);
  const missingUsers = await usersMissingFromPlan(workspace);
  return { observed: { ...empty, ...files, isIdle, updater, added, departures, missingUsers }, refused: [] };
}
