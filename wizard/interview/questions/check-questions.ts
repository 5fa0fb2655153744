// Checks the answers so far, and asks how to go on after a failure.

import type { InterviewEnvironment, SetupChecks } from '../../cli/prompts/machine-facts.js';
import { type Answers, assumed, type Choice, createTextQuestion, type Question } from '../../cli/prompts/question.js';
import { defaultEtcdVersion } from '../../engine/etcd-versions.js';
import type { WizardError } from '../../errors/errors.js';
import { isVersion } from '../../packaging/downloads.js';
import { defaultNodeVersion } from '../../packaging/node-versions.js';
import type { ServerFacts } from '../../runtime/ssh/survey.js';
import { hasAnswer } from './answer-edits.js';
import {
  automaticRelease,
  chosenRunMode,
  memberIds,
  planFromAnswers,
  releaseFromAnswers,
  serversText,
  uncheckedId,
} from './answers.js';
import { checkPathExists } from './task.js';

const reopening = (id: string, label: string): Choice => ({
  value: id,
  label,
  description: 'your other answers are kept',
  reopens: [id],
});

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
    { value: 'retry', label: 'Try again', description: 'after you have fixed it in another terminal', reopens: [] },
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

const programs = {
  etcd: { title: 'etcd', example: defaultEtcdVersion },
  node: { title: 'Node.js', example: defaultNodeVersion },
} as const;

/** The programs that may have to be downloaded. */
function programsFor({ run, engine }: Answers, hasEtcd: boolean): readonly (keyof typeof programs)[] {
  if (run === 'local') return engine === 'etcd' && !hasEtcd ? ['etcd'] : [];
  // The kubelet pulls etcd's image.
  if (engine === 'etcd') return run === 'static-pod' ? [] : ['etcd', 'node'];
  return ['node'];
}

function releaseQuestion(id: keyof typeof programs): Question {
  const { title, example } = programs[id];
  return createTextQuestion(id, `${title}: a file, or a version such as ${example}`, automaticRelease, (value) => {
    const source = releaseFromAnswers({ [id]: value })[id];
    return source === undefined || isVersion(source) ? undefined : checkPathExists(source);
  });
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
  { checks, observed }: InterviewEnvironment,
  facts: readonly ServerFacts[] = [],
): AsyncGenerator<Question> {
  const needed = programsFor(answers, observed.hasEtcd);
  for (const id of needed) yield assumed(releaseQuestion(id));
  const failure = await checks.preflight(planFromAnswers(answers, facts).plan, releaseFromAnswers(answers));
  if (failure === undefined) return;
  const corrections = failure.code === 'engine-missing' ? [] : hostCorrections(answers);
  const releases = needed.map((id) => reopening(id, `Use a file or another version of ${programs[id].title}`));
  yield failureQuestion(answers, failure, [...corrections, ...releases, reopening('engine', 'Change the engine')]);
}

/** Returns a warning if the members run in pods and this machine can't build the included store's image. */
export async function imageObstacle(answers: Answers, checks: SetupChecks): Promise<string | undefined> {
  const runsInPods = ['static-pod', 'statefulset'].includes(chosenRunMode(answers));
  if (!runsInPods || (await checks.canBuildImage())) return undefined;
  return "this machine can't build the included store's image, which takes Linux and a Node.js from nodejs.org: choose etcd, or build the image on such a machine";
}
