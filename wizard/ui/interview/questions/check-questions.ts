// Checks the answers so far, and asks how to go on after a failure.

import { describeImageObstacle } from '../../../members/packaging/node-versions.ts';
import type { ServerFacts } from '../../../members/runtime/ssh/survey.ts';
import type { WizardError } from '../../../util/errors/errors.ts';
import type { InterviewEnvironment, SetupChecks } from '../../cli/prompts/machine-facts.ts';
import { type Answers, assumed, type Choice, type Question } from '../../cli/prompts/question.ts';
import { hasAnswer } from './answer-edits.ts';
import { chosenRunMode, memberIds, planFromAnswers, releaseFromAnswers, serversText, uncheckedId } from './answers.ts';
import { etcdOverSshQuestions, type Program, programs, releaseQuestion } from './engine-source.ts';

export const reopening = (id: string, label: string): Choice => ({
  value: id,
  label,
  description: 'your other answers are kept',
  reopens: [id],
});

export const otherEtcdSource: Choice = {
  ...reopening('etcdSource', 'Get etcd in another way'),
  reopens: ['etcdSource', 'etcdPath', 'etcdFile'],
};

export const retryChoice: Choice = {
  value: 'retry',
  label: 'Try again',
  description: 'after you have fixed it in another terminal',
  reopens: [],
};

const uncheckedChoices: readonly Choice[] = [
  { value: 'files', label: 'Only write the files', description: 'as with --files-only: you copy them to the servers' },
  {
    value: 'skip',
    label: 'Install later',
    description: 'writes the files unchecked; quorate deploy installs them later',
  },
];

/**
 * Creates the question that asks how to continue after a failed check.
 * @param corrections - Further choices, each of which reopens an answer that may have caused the failure.
 */
export function failureQuestion(answers: Answers, failure: WizardError, corrections: readonly Choice[] = []): Question {
  const isOfHosts = failure.code !== 'engine-missing' && answers.servers !== undefined;
  const choices = [
    ...(isOfHosts ? [reopening('servers', 'Change the servers')] : []),
    retryChoice,
    ...corrections,
    ...(serversText(answers) === undefined ? [] : uncheckedChoices),
  ];
  return {
    kind: 'choice',
    id: uncheckedId(answers),
    message: 'How do you want to continue?',
    default: choices[0]?.value ?? '',
    choices,
    failure,
  };
}

/** The programs that may have to be downloaded. */
function programsFor({ run, engine }: Answers): readonly Program[] {
  if (run === 'local') return engine === 'etcd' ? ['etcd'] : [];
  // The kubelet pulls etcd's image.
  if (engine === 'etcd') return run === 'static-pod' ? [] : ['etcd', 'node'];
  return ['node'];
}

const checkedAnswers = {
  listen: 'the address to listen on',
  dataDir: 'the data folder',
  settings: 'the settings',
  unit: 'the limits of the unit',
  fields: 'the other fields of the plan',
};

const hostCorrections = (answers: Answers): readonly Choice[] => [
  ...Object.entries(checkedAnswers)
    .filter(([id]) => hasAnswer(answers, id))
    .map(([id, title]) => reopening(id, `Change ${title}`)),
  ...memberIds(answers).map((id, at) => reopening(id, `Change the address or ports of member ${at + 1}`)),
];

/** Asks which releases to use and runs the preflight checks. If they fail, asks how to continue. */
export async function* preflightQuestions(
  answers: Answers,
  { checks, isUnattended = false }: InterviewEnvironment,
  facts: readonly ServerFacts[] = [],
): AsyncGenerator<Question> {
  const needed = programsFor(answers);
  const asksSource = (id: Program): boolean => id === 'etcd' && answers.run !== 'local';
  for (const id of needed)
    if (asksSource(id)) yield* etcdOverSshQuestions(answers, isUnattended);
    else yield assumed(releaseQuestion(id));
  const failure = await checks.preflight(planFromAnswers(answers, facts).plan, releaseFromAnswers(answers));
  if (failure === undefined) return;
  const corrections = failure.code === 'engine-missing' ? [] : hostCorrections(answers);
  const releases = needed.flatMap((id) => [
    ...(answers[id] === undefined ? [] : [reopening(id, `Use a file or another version of ${programs[id].title}`)]),
    ...(asksSource(id) ? [otherEtcdSource] : []),
  ]);
  yield failureQuestion(answers, failure, [...corrections, ...releases, reopening('engine', 'Change the engine')]);
}

/** Returns a warning if the members run in pods and this machine can't build the included store's image. */
export async function imageObstacle(answers: Answers, checks: SetupChecks): Promise<string | undefined> {
  const runsInPods = ['static-pod', 'statefulset'].includes(chosenRunMode(answers));
  const reason = runsInPods ? await checks.findNodeObstacle() : undefined;
  if (reason === undefined) return undefined;
  return `${describeImageObstacle(reason)}. Choose etcd, or build the image on Linux with a Node.js from nodejs.org`;
}
