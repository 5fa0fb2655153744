// Reports the problems of etcd's versions. Pure.

import { applyLive, type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../../doctor/finding.ts';
import { unfinishedByHand, type VersionProblem } from '../../members/engine/version-comparison.ts';
import type { Health } from './health.ts';

function toFinding({ kind, where, what, hint, isSolved }: VersionProblem, { manager }: Health): DoctorFinding {
  const next = isSolved ? applyLive : hint;
  switch (kind) {
    case 'unstartable':
      return doctorErrorFinding('version-unstartable', where, what, hint);
    case 'replaced':
      return doctorWarningFinding('version-replaced', where, what, next);
    case 'mixed':
      return doctorWarningFinding('versions-differ', where, what, hint);
    case 'unfinished':
      return doctorWarningFinding(
        'versions-differ',
        where,
        what,
        manager === 'local' || manager === 'ssh' ? next : unfinishedByHand,
      );
  }
}

export const versionProblems = (health: Health): DoctorFinding[] =>
  (health.versions?.problems ?? []).map((problem) => toFinding(problem, health));
