// "Change something" and "Add users and roles". The summary's rows are the menu, and each opens its few answers.

import { formatPlanPermissions } from '../../access/format-access.ts';
import type { Fact } from '../cli/layout.ts';
import { type Entry, runPagedEntry } from '../cli/prompts/entries.ts';
import { backAnswer, describeAnswer, type Prompter, type Question } from '../cli/prompts/question.ts';
import { hasAnswer } from './questions/answer-edits.ts';
import { describeDefault } from './questions/edit-questions.ts';
import type { Change, Interview, InterviewState } from './questions/interview.ts';
import {
  deletedAnswer,
  exampleUser,
  groupIds,
  isAddedNamesId,
  namesId,
  type UserGroup,
  userGroups,
} from './questions/user-groups.ts';

export interface Editing {
  readonly prompter: Prompter;
  readonly interview: Pick<Interview, 'change'>;
  readonly state: InterviewState;
  /** Whether an option has asked for the example user, so that added users don't replace it. */
  readonly keepsExample?: boolean;
}

/** Returns `backAnswer` if the user abandons the change. */
const change = async ({ interview }: Editing, what: Change): Promise<unknown> =>
  (await interview.change(what)) || backAnswer;

/** Whether the only user is the example, which the user has neither asked for nor changed. */
function hasOnlyExample({ state: { answered, answers }, keepsExample = false }: Editing): boolean {
  if (keepsExample || hasAnswer(answers, 'accessFields')) return false;
  const [first, ...others] = userGroups(answers);
  const ofExample = answered.filter(({ id }) => new RegExp(`^${RegExp.escape(exampleUser)}[A-Z]`).test(id));
  return (
    first?.id === exampleUser &&
    others.length === 0 &&
    ofExample.every(({ id, default: usual }) => answers[id] === usual)
  );
}

const restoreExample: Change = { answers: { [namesId(exampleUser)]: exampleUser } };

function askForMore(question: Question): Question {
  if (question.kind !== 'text') return question;
  const { explanation, ...others } = question;
  return {
    ...others,
    message: 'Names of more users (Enter when you are done)',
    check: async (value) =>
      /^(y|yes|n|no)$/i.test(value)
        ? { what: 'type their names, or only press Enter', hint: `for a user named ${value}, type "${value}"` }
        : question.check(value),
  };
}

/** Asks for groups of users until the user names no more. The first users replace the example. */
export async function addUsers(editing: Editing): Promise<unknown> {
  const { answers } = editing.state;
  const first = namesId(groupIds(answers).at(-1) ?? '');
  const replaces = hasOnlyExample(editing);
  function adapt(question: Question): Question {
    if (question.id !== first) return isAddedNamesId(question.id) ? askForMore(question) : question;
    if (!replaces) return question;
    const explanation = `${question.explanation}\nThey replace the example user ${exampleUser}.`;
    return requiringNames({ ...question, explanation }, `or go back, to keep ${exampleUser}`);
  }
  return change(editing, {
    ...(replaces && { answers: { [namesId(exampleUser)]: deletedAnswer } }),
    reopens: (id) => isAddedNamesId(id) && !answers[id],
    adapt,
  });
}

function questionEntry(editing: Editing, question: Question): Entry {
  const { id, message } = question;
  const { answers } = editing.state;
  return {
    label: message.replace(/:$/, ''),
    detail: describeDefault(answers, id) ?? (describeAnswer(question, answers[id]) || 'none'),
    description: '',
    run: () => change(editing, { reopens: (each) => each === id }),
  };
}

function describeGroupAccess({ application, heldRole, permissions }: UserGroup): string {
  if (permissions.length > 0) return formatPlanPermissions(permissions);
  return application === undefined ? `the role ${heldRole}` : `what ${application} needs`;
}

/** An empty list of names would end the groups, and so delete the later ones too. */
const requiringNames = (question: Question, hint = 'or go back, and choose Delete'): Question =>
  question.kind === 'text' && question.id.endsWith('Names')
    ? {
        ...question,
        check: async (value) => (value === '' ? { what: 'type at least one', hint } : question.check(value)),
      }
    : question;

/** The answers of a group that are changed one by one, by the end of their ids. The others are its permissions. */
const groupLabels: Readonly<Record<string, string>> = {
  Names: 'Names',
  Role: 'Name of the role',
  OwnRole: 'Name of the role',
  Until: 'End date',
  Password: 'Password',
};

function groupEntries(editing: Editing, group: UserGroup): readonly Entry[] {
  const partOf = (id: string): string => new RegExp(`^${RegExp.escape(group.id)}([A-Z].*)`).exec(id)?.[1] ?? '';
  const entryOf = (question: Question): readonly Entry[] => {
    const part = partOf(question.id);
    const label = groupLabels[part];
    if (label === undefined) return [];
    const reopens = (id: string): boolean => id === question.id || (part === 'Password' && partOf(id) === 'Secret');
    const run = (): Promise<unknown> => change(editing, { reopens, adapt: requiringNames });
    return [{ ...questionEntry(editing, question), label, run }];
  };
  const isPermission = (id: string): boolean => !['', 'Secret', ...Object.keys(groupLabels)].includes(partOf(id));
  const permissions: Entry = {
    label: 'Permissions',
    detail: describeGroupAccess(group),
    description: '',
    run: () => change(editing, { reopens: isPermission }),
  };
  const deletion: Entry = {
    label: 'Delete',
    description: group.names.length === 1 ? '' : 'all of them; to delete only one, change the names',
    run: () => change(editing, { answers: { [namesId(group.id)]: deletedAnswer } }),
  };
  return [...editing.state.answered.flatMap(entryOf).toSpliced(1, 0, permissions), deletion];
}

const maxLabelLength = 30;

function userEntries(editing: Editing): readonly Entry[] {
  const groups = userGroups(editing.state.answers).map((group): Entry => {
    const names = group.names.join(', ');
    const entries = groupEntries(editing, group);
    return {
      label: names.length > maxLabelLength ? `${names.slice(0, maxLabelLength - 1)}…` : names,
      detail: describeGroupAccess(group),
      description: 'correct or delete',
      run: () => runPagedEntry(editing.prompter, { id: 'change group', message: 'What about them?', entries }),
    };
  });
  const example: Entry = {
    label: `Add the example user ${exampleUser}`,
    description: '',
    run: () => change(editing, restoreExample),
  };
  return [
    ...groups,
    { label: 'Add users and roles', description: '', run: () => addUsers(editing) },
    ...(editing.state.answers[namesId(exampleUser)] === deletedAnswer ? [example] : []),
  ];
}

/** The rows, each with the ids of its questions. The first row has all other questions. */
const rows = {
  Cluster: undefined,
  Engine: /^engine$/,
  Members: /^(servers|count|listen|network|port|portalPort|member\d.*|unchecked .*)$/,
  Users: /^(purpose|accessFields)$/,
  Backups: /backups/i,
  Programs: /^(etcd.*|node.*|program|arch|installers)$/,
  Certificates: /^(ca|ca[A-Z].*|encryptCa|validity|san|keyType)$/,
  Service: /^(dataDir|settings|unit|pod|fields)$/,
} as const;

const rowOf = (id: string): string => Object.entries(rows).find(([, ids]) => ids?.test(id))?.[0] ?? 'Cluster';

/** Returns the questions that are listed by themselves. Two of them exist only to hold an option of `init`. */
function listedQuestions({ answered, answers }: InterviewState): readonly Question[] {
  const ofGroup = new RegExp(`^(${groupIds(answers).map(RegExp.escape).join('|')})[A-Z]`);
  const isUnusedOption = (id: string): boolean => ['port', 'accessFields'].includes(id) && !hasAnswer(answers, id);
  return answered.filter(({ id }) => !ofGroup.test(id) && !isUnusedOption(id));
}

/** What the rows are about that the summary may lack. It lists changed settings under "Changed". */
const topics: Readonly<Record<string, string>> = {
  Service: 'data folder, settings, limits',
  Programs: 'where they come from',
  Installers: 'none',
};

/** Describes a row in one line. */
function describeRow({ answers }: InterviewState, label: string, summary: readonly Fact[]): string {
  if (label === 'Users')
    return (
      userGroups(answers)
        .map(({ names }) => names.join(', '))
        .join('; ') || 'only root'
    );
  const [, ...lines] = summary.find(([each]) => each === label) ?? [label];
  return (label === 'Members' ? lines.join(', ') : lines[0]) ?? topics[label] ?? '';
}

/** Lets the user select a row of the summary, and change one of its answers. */
export function changeSomething(editing: Editing, summary: readonly Fact[]): Promise<unknown> {
  const { prompter, state } = editing;
  const rowEntries = Object.keys(rows).flatMap((row): readonly Entry[] => {
    const label = row === 'Programs' && state.answers.installers !== undefined ? 'Installers' : row;
    const questions = listedQuestions(state).filter(({ id }) => rowOf(id) === row);
    const entries = [
      ...(label === 'Users' ? userEntries(editing) : []),
      ...questions.map((question) => questionEntry(editing, question)),
    ];
    const [first, ...others] = entries;
    if (first === undefined) return [];
    const choose = (): Promise<unknown> =>
      runPagedEntry(prompter, { id: 'change answer', message: 'Which of these?', entries });
    return [
      {
        label,
        detail: describeRow(state, label, summary),
        description: '',
        run: others.length === 0 ? first.run : choose,
      },
    ];
  });
  return runPagedEntry(prompter, { id: 'change row', message: 'What do you want to change?', entries: rowEntries });
}
