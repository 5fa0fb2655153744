// The menu's tasks that change a field of the plan.

import { type FieldEdit, parseAssignment } from '../../../plan/field-edits.ts';
import { parseEditedPlan } from '../../../plan/parse.ts';
import type { Plan } from '../../../plan/plan.ts';
import { applyTypedEdits, firstMistake, sanEdit } from '../../../plan/typed-edits.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { splitList } from '../../cli/prompts/list-question.ts';
import { createTextQuestion, textAnswer } from '../../cli/prompts/question.ts';
import { splitWords } from './answer-edits.ts';
import type { MenuTask } from './task.ts';

function checkEdits(plan: Plan, readEdits: () => readonly FieldEdit[]): Finding | undefined {
  try {
    parseEditedPlan(applyTypedEdits(plan, readEdits()), plan);
    return undefined;
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    return firstMistake(error);
  }
}

function requireWords(words: readonly string[]): readonly string[] {
  if (words.length === 0) throw usageError('type at least one');
  return words;
}

/** Splits the answer into assignments. etcd's flags may be typed with their dashes. */
const assignmentsIn = (text: string): readonly string[] => splitWords(text).map((word) => word.replace(/^--/, ''));

export function settingTasks(plan: Plan): readonly MenuTask[] {
  const limit = plan.cluster.run === 'systemd' ? ' MemoryMax=4G' : '';
  const setting: MenuTask = {
    id: 'change-setting',
    label: 'change a setting',
    description: "etcd's flags, limits, or any other field of the plan; shows the effect, then asks",
    questions: [
      {
        ...createTextQuestion('settings', 'Settings:', '', (text) =>
          checkEdits(plan, () => requireWords(assignmentsIn(text)).map(parseAssignment)),
        ),
        explanation: `For example: quota-backend-bytes=8G${limit} upkeep.backups.keep=30`,
        isList: true,
      },
    ],
    confirmation: 'by the command',
    command: (answers) => [
      'apply',
      ...assignmentsIn(textAnswer(answers, 'settings')).flatMap((each) => ['--set', each]),
    ],
  };
  const names: MenuTask = {
    id: 'add-names',
    label: "add a name to the members' certificates",
    description: 'such as that of a load balancer',
    questions: [
      createTextQuestion('names', 'DNS names or addresses:', '', (text) =>
        checkEdits(plan, () => [sanEdit(requireWords(splitList(text)).join(' '))]),
      ),
    ],
    confirmation: 'by the command',
    command: (answers) => ['apply', '--san', ...splitList(textAnswer(answers, 'names'))],
  };
  return [setting, names];
}
