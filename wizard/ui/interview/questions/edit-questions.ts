// The questions whose answers edit plan fields. They are asked only if the user selects them under "Change something".

import { memberDataFolder } from '../../../dir/layout.ts';
import { hostLayoutFor } from '../../../members/runtime/runtimes.ts';
import type { Plan } from '../../../plan/plan.ts';
import { firstMistake } from '../../../plan/typed-edits.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { type Answers, invisibleFinding, type TextQuestion } from '../../cli/prompts/question.ts';
import { type EditId, hasAnswer, noEditAnswer } from './answer-edits.ts';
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

function describeDataFolder(plan: Plan): string {
  const { cluster, members } = plan;
  const [first] = members;
  if (cluster.run === 'local') return cluster.dataDir ?? `${memberDataFolder('NAME')}, in the cluster's folder`;
  if (cluster.run === 'statefulset' || first === undefined) return cluster.dataDir ?? 'a volume for each pod';
  return hostLayoutFor(plan).dataFolder(first);
}

const describeValues = (values: object = {}, prefix = ''): string =>
  Object.entries(values)
    .map(([name, value]) => `${prefix}${name}=${value}`)
    .join(' ');

/** What the plan has without an answer. That is the default, unless an option or another answer sets the field. */
const plannedValues: Readonly<Record<string, (plan: Plan) => string>> = {
  san: ({ members }) => members[0]?.addresses?.join(' ') ?? '',
  dataDir: describeDataFolder,
  settings: ({ cluster }) => describeValues(cluster.settings) || "the engine's defaults",
  unit: ({ cluster }) => describeValues(cluster.systemd?.Service) || 'no limit on memory or CPU',
  pod: ({ cluster }) => describeValues(cluster.pod?.resources?.limits, 'limits.') || 'no limit on memory or CPU',
  keyType: ({ pki }) => pki.keyType,
};

/** Describes the value that applies while one of these questions has no answer. Undefined for all other questions. */
export const describeDefault = (answers: Answers, id: string): string | undefined =>
  (!hasAnswer(answers, id) && plannedValues[id]?.(planFromAnswers(answers).plan)) || undefined;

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
