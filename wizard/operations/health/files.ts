// Compares the files in DIR with the plan.

import { basename, join } from 'node:path';
import { type ApplyStep, computePendingSteps } from '../../artifacts/apply.ts';
import { filesBeforeDirMove } from '../../artifacts/own-paths.ts';
import { readMemberPid, usesOldDirPath } from '../../dir/pid-files.ts';
import {
  applyLive,
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorInfoFinding,
  doctorWarningFinding,
} from '../../doctor/finding.ts';
import type { Workspace } from '../../members/workspace.ts';
import { pluralize } from '../../util/format.ts';

export interface FileDrift {
  /** The steps that `quorate apply` would take, except those that are needed only because DIR was moved. */
  readonly steps: readonly ApplyStep[];
  /** Set if DIR was moved, and its files still refer to the old folder. */
  readonly move: { readonly from: string; readonly needsRestart: boolean } | undefined;
  readonly startedBeforeMove: boolean;
}

export async function observeFiles({ plan, dir, dirState, now }: Workspace): Promise<FileDrift> {
  const steps = await computePendingSteps(plan, dirState, now());
  const before = await filesBeforeDirMove(plan, dir);
  const isMoved = ({ artifact, action }: ApplyStep): boolean =>
    action !== 'restrict' && before?.paths.has(artifact.path) === true;
  const useOldPath = await Promise.all(
    plan.members.map(async ({ name }) => (await readMemberPid(dir, name)) !== undefined && usesOldDirPath(dir, name)),
  );
  const needsRestart = plan.cluster.run === 'local';
  return {
    steps: steps.filter((step) => !isMoved(step)),
    move: before !== undefined && steps.some(isMoved) ? { from: before.dir, needsRestart } : undefined,
    startedBeforeMove: useOldPath.includes(true),
  };
}

function moveProblems({ move, startedBeforeMove }: FileDrift, dir: string): DoctorFinding[] {
  const restart = [{ command: ['up', '--detach'] }];
  if (move === undefined)
    return startedBeforeMove
      ? [doctorAdvisoryFinding('folder-moved', dir, 'moved after its members started', restart)]
      : [];
  const what = `moved from ${move.from}, and its files still refer to that folder`;
  if (move.needsRestart) return [doctorWarningFinding('folder-moved', dir, what, restart)];
  return [{ ...doctorWarningFinding('folder-moved', dir, what, [{ command: ['apply'] }]), fixedByApply: true }];
}

const isAboutCertificate = ({ artifact: { kind }, action }: ApplyStep): boolean =>
  kind === 'key-pair' || kind === 'certificate' || (kind === 'authority' && action !== 'restrict');

const rewritesReadme = ({ action, artifact }: ApplyStep): boolean =>
  action === 'replace' && basename(artifact.path) === 'README.md';

/** READMEs get a single note, because a new release rewords them, and nothing depends on them. */
const readmeNote = (count: number): DoctorFinding => ({
  ...doctorInfoFinding('file-differs', 'the folder', `${pluralize(count, 'README is', 'READMEs are')} outdated`, [
    { command: ['apply'] },
  ]),
  fixedByApply: true,
});

/**
 * Returns a finding for each file that differs from the plan, and for a moved DIR.
 * @param verified - The paths for which other checks have a more precise finding.
 */
export function fileProblems(drift: FileDrift, dir: string, verified: ReadonlySet<string>): DoctorFinding[] {
  if (drift.steps.length > 0 && drift.steps.every(rewritesReadme))
    return [...moveProblems(drift, dir), readmeNote(drift.steps.length)];
  const differences = drift.steps.flatMap((step): DoctorFinding[] => {
    const { action, artifact, because } = step;
    const where = join(dir, artifact.path);
    const what = because || 'missing';
    const found =
      action === 'restrict'
        ? doctorWarningFinding('mode-differs', where, what, [{ command: ['apply'] }])
        : doctorWarningFinding('file-differs', where, what, applyLive);
    if (['client-authority', 'folder'].includes(artifact.kind) && action !== 'restrict' && verified.has(where))
      return [];
    if (!isAboutCertificate(step)) return [action === 'remove' ? found : { ...found, fixedByApply: true }];
    const isVerified =
      verified.has(where) || (artifact.kind === 'key-pair' && verified.has(join(dir, artifact.keyPath)));
    return isVerified ? [] : [{ ...found, advisory: true }];
  });
  return [...moveProblems(drift, dir), ...differences];
}
