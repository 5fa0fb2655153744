// The questions whose answers edit plan fields. They are asked only if the user selects them under "Change something".

import { firstMistake } from '../../../plan/typed-edits.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { type Answers, invisibleFinding, type TextQuestion } from '../../cli/prompts/question.ts';
import { type EditId, noEditAnswer } from './answer-edits.ts';
import { chosenRunMode, planFromAnswers } from './answers.ts';

const maxAnswerLength = 16_384;

const texts: Readonly<Record<EditId, readonly [message: string, example: string]>> = {
  san: ["Extra names in the members' certificates", 'etcd.example.com 10.0.0.100'],
  dataDir: ['Data folder', '/srv/etcd'],
  settings: ["Settings (etcd's flags)", 'quota-backend-bytes=8G log-level=warn'],
  unit: ['Limits of the unit', 'MemoryMax=4G CPUQuota=200% LimitNOFILE=65536'],
  pod: ['Limits of the pod', 'requests.cpu=500m limits.memory=4Gi'],
  keyType: ['Key type', 'rsa-3072'],
  fields: ['Other fields of the plan', 'pki.certDays=90 upkeep.backups.keep=30'],
  accessFields: ['Other fields of users and roles', 'access.users.app.keyType=rsa-2048'],
};

function checkEdits(answers: Answers): Finding | undefined {
  try {
    planFromAnswers(answers);
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    return firstMistake(error);
  }
}

export function editQuestion(answers: Answers, id: EditId): TextQuestion {
  const [message, example] = texts[id];
  return {
    kind: 'text',
    id,
    message: `${message}:`,
    explanation: `For example: ${example} (${noEditAnswer} for the default)`,
    default: '',
    assumed: true,
    isList: true,
    async check(value) {
      if (value === '') return undefined;
      if (value.length > maxAnswerLength) return { what: `an answer has at most ${maxAnswerLength} characters` };
      return invisibleFinding(value) ?? checkEdits({ ...answers, [id]: value });
    },
  };
}

/**
 * Returns the questions that edit cluster-wide fields. They come after the members, and before the preflight checks.
 */
export function clusterEditQuestions(answers: Answers): readonly TextQuestion[] {
  const run = chosenRunMode(answers);
  const limits: readonly EditId[] = run === 'local' ? [] : [run === 'systemd' ? 'unit' : 'pod'];
  const ids: readonly EditId[] = ['san', 'dataDir', 'settings', ...limits, 'keyType', 'fields'];
  return ids.map((id) => editQuestion(answers, id));
}
