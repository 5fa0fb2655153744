// The menu's task that restores deleted keys, or the whole store, from a snapshot.

import { basename } from 'node:path';
import type { ListedBackup } from '../../../operations/recovery/backup-locations.ts';
import {
  type Answers,
  type ChoiceRow,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  textAnswer,
} from '../../cli/prompts/question.ts';
import { wildcardFinding } from '../../cli/prompts/role-questions.ts';
import { checkPathExists, type MenuTask, pathAnswer } from './task.ts';

export const restoreTaskId = 'restore';

/** The choice of a file that is not listed. No path is empty. */
const otherFile = '';
const maxBackupsShown = 7;

const backupChoice = ({ path, savedAt }: ListedBackup): ChoiceRow => [
  path,
  basename(path),
  `saved ${new Date(savedAt).toISOString().slice(0, 16).replace('T', ' ')} UTC`,
];

const scopeQuestion = createChoiceQuestion('scope', 'What do you want to restore?', [
  ['deleted', 'only deleted keys', 'puts back the missing keys with a prefix; later writes are kept'],
  ['all', 'the whole store', 'replaces the data of all members; later writes are lost'],
]);

const prefixQuestion = createTextQuestion('prefix', 'Prefix of the deleted keys', '/', wildcardFinding);

const namesFile = (answers: Answers): boolean => textAnswer(answers, 'backup', otherFile) === otherFile;

/** @param backups - The backups to choose from, the latest first. Damaged ones and other clusters' are omitted. */
export function restoreTask(backups: readonly ListedBackup[]): MenuTask {
  const usable = backups.filter(({ error, isForeign }) => error === undefined && !isForeign);
  const choices: readonly ChoiceRow[] = [
    ...usable.slice(0, maxBackupsShown).map(backupChoice),
    [otherFile, 'another file', 'you name its path'],
  ];
  const followUps = (answers: Answers): readonly Question[] => [
    ...(namesFile(answers) ? [createTextQuestion('file', 'Snapshot file', '', checkPathExists)] : []),
    scopeQuestion,
    ...(answers.scope === 'deleted' ? [prefixQuestion] : []),
  ];
  return {
    id: restoreTaskId,
    label: 'restore a snapshot',
    description: 'only deleted keys, or the whole store; explains, then asks',
    questions: usable.length === 0 ? [] : [createChoiceQuestion('backup', 'Which backup?', choices)],
    followUps,
    confirmation: 'here',
    command: (answers) => [
      'snapshot',
      'restore',
      pathAnswer(answers, namesFile(answers) ? 'file' : 'backup'),
      ...(answers.scope === 'deleted' ? [`--prefix=${answers.prefix}`] : []),
    ],
  };
}
