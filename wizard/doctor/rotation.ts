import type { RotationStage } from '../dir/rotation-stage.ts';
import type { NextStep } from '../util/errors/hints.ts';
import { type DoctorFinding, doctorAdvisoryFinding } from './finding.ts';

const resume = ['cert', 'rotate-ca'];
const finish = [...resume, '--finish'];

const nextSteps: Readonly<Record<RotationStage, NextStep>> = {
  none: { command: resume },
  'both-trusted': { command: resume },
  'leaves-replaced': { text: 'distribute the new client kits, then run', command: finish },
  'old-dropped': { command: finish },
};

/** Advisory, because the pause before `--finish` may be intended. */
export function rotationFindings(stage: RotationStage, hasLeaked: boolean): DoctorFinding[] {
  if (stage === 'none' && !hasLeaked) return [];
  const what = `its rotation is not finished${hasLeaked ? ', so the leaked keys may still work' : ''}`;
  return [doctorAdvisoryFinding('rotation-unfinished', 'the CA', what, [nextSteps[stage]])];
}
