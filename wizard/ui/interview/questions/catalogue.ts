import { knownApplications } from '../../../plan/applications.ts';
import { defaultKubernetes } from '../../../plan/kubernetes-schema.ts';
import { defaultPlan } from '../../../plan/plan.ts';
import { limitsValidity } from '../../../plan/typed-edits.ts';
import { quoteValue } from '../../../util/format.ts';
import { imageName, version } from '../../../version.ts';
import type { InterviewEnvironment, MachineFacts } from '../../cli/prompts/machine-facts.ts';
import {
  type Answers,
  assumed,
  createChoiceQuestion,
  type Question,
  type TextQuestion,
} from '../../cli/prompts/question.ts';
import { portQuestion } from './addresses.ts';
import { editsFromAnswers } from './answer-edits.ts';
import { automaticRelease, namesFiles, planQuestion } from './answers.ts';
import { caQuestions } from './ca-questions.ts';
import { imageObstacle } from './check-questions.ts';
import { clusterEditQuestions, editQuestion } from './edit-questions.ts';
import { versionQuestion } from './installer-questions.ts';
import { localQuestions } from './local-questions.ts';
import { otherSetups } from './other-setups.ts';
import { serverQuestions, validityQuestion } from './server-questions.ts';
import { engineLabels } from './summary.ts';
import { accessQuestions } from './user-questions.ts';

// The wizard's questions, in order. A generator is resumed only once the question that it yielded has an answer, so the
// code after a `yield` can use that answer.

const runQuestion = ({ hasSystemd }: MachineFacts): Question => ({
  ...createChoiceQuestion('run', 'Where will the cluster run?', [
    ['local', 'on this machine, to try it', 'all members as your own processes: for a first try, and for development'],
    ['systemd', 'on servers, installed over SSH', 'one member per server, as a systemd service'],
    [
      'files',
      'on servers, from systemd files that I copy',
      'writes units, certificates and an installation script; logs in to no server',
    ],
    ['static-pod', 'on servers with a kubelet', 'one member per server as a static pod, installed over SSH'],
    [
      'service',
      'on this machine, as a service',
      `one member that starts at boot; needs sudo and systemd${hasSystemd ? '' : ', which is not running here'}`,
    ],
    ['statefulset', 'in a Kubernetes cluster', 'as a StatefulSet: writes manifests for kubectl apply'],
    ['other-files', 'on servers, from other files that I copy', 'static pod manifests, or files for your own tools'],
    ...otherSetups.map(({ id, label, description }) => [id, label, description] as const),
  ]),
  shown: 3,
});

async function engineQuestion(answers: Answers, { checks, isUnattended }: InterviewEnvironment): Promise<Question> {
  const obstacle = await imageObstacle(answers, checks);
  const needs = obstacle === undefined ? 'nothing else to install' : 'needs an image from another machine';
  const question = createChoiceQuestion('engine', 'Engine', [
    ['included', engineLabels.included, `Quorate's own server: ${needs}; it is new, and a member uses about one core`],
    ['etcd', engineLabels.etcd, 'for heavy load, or if you need software that is proven in production'],
  ]);
  if (obstacle === undefined || isUnattended) return question;
  return { ...question, default: 'etcd', explanation: `note: ${obstacle}` };
}

const formatQuestion = createChoiceQuestion('format', 'Which files?', [
  ['systemd', 'systemd units', 'with certificates and settings, in a folder for each server'],
  ['static-pod', 'static pod manifests', 'with certificates, for servers that have a kubelet'],
]);

const nameQuestion = (answers: Answers, proposal: string): Question =>
  planQuestion(answers, 'cluster', 'Cluster name', proposal);

const permanentNameQuestion = (answers: Answers): Question => ({
  ...nameQuestion(answers, knownApplications.find((name) => name === answers.purpose) ?? 'main'),
  explanation: "The name can't be changed once the cluster runs.",
});

const memberCounts = ['1', '3', '5', '7'];

/** Asks for the number of members as text, because in a menu of numbers `3` could also mean the third line. */
const count: TextQuestion = {
  kind: 'text',
  id: 'count',
  message: 'How many members (1, 3, 5 or 7)?',
  default: '3',
  check: async (value) => {
    if (memberCounts.includes(value)) return undefined;
    const hint = '3 members tolerate one failure, 5 tolerate two, and 7 tolerate three';
    return { what: `${quoteValue(value)} is not 1, 3, 5 or 7`, hint };
  },
};

/** The questions for a StatefulSet. Kubernetes assigns the members' names and addresses, so they are not asked for. */
function* podQuestions(answers: Answers): Generator<Question> {
  yield planQuestion(answers, 'namespace', 'Namespace', defaultKubernetes.namespace);
  if (answers.engine === 'included')
    yield planQuestion(answers, 'image', 'Image, which you will build and push', imageName(version()));
  else yield versionQuestion(answers, automaticRelease);
  yield* clusterEditQuestions(answers);
}

const hasServers = ({ run }: Answers): boolean => run !== 'local' && run !== 'statefulset';

async function* memberQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  yield portQuestion;
  if (hasServers(answers)) return yield* serverQuestions(answers, environment);
  yield count;
  yield* answers.run === 'local' ? localQuestions(answers, environment) : podQuestions(answers);
}

async function* allQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  const { run } = answers;
  yield runQuestion(environment.observed);
  if (otherSetups.some(({ id }) => id === run)) return;
  if (namesFiles(answers)) yield assumed(formatQuestion, run === 'files');
  // On servers the name is asked last, so that its default can follow from the application.
  const asksName = hasServers(answers) && environment.knowsName !== true;
  if (!asksName) yield assumed(nameQuestion(answers, defaultPlan.cluster.name));
  yield assumed(await engineQuestion(answers, environment), run === 'local');
  yield* memberQuestions(answers, environment);
  yield* accessQuestions(answers);
  yield editQuestion(answers, 'accessFields');
  if (asksName) yield permanentNameQuestion(answers);
  yield* caQuestions(answers, environment.checks);
  if (hasServers(answers) && !limitsValidity(editsFromAnswers(answers))) yield assumed(validityQuestion(answers));
}

/** The first question that has no answer yet; undefined when all have one. */
export async function nextQuestion(answers: Answers, environment: InterviewEnvironment): Promise<Question | undefined> {
  for await (const question of allQuestions(answers, environment))
    if (answers[question.id] === undefined) return question;
  return undefined;
}
