import type { Finding } from '../../finding.js';
import { validatePassword } from '../../passwords.js';
import { defaultKubernetes } from '../../plan/kubernetes-schema.js';
import { defaultPlan, rootUserAndRole } from '../../plan/plan.js';
import { findFreePorts, probeMemberPorts } from '../../runtime/local/ports.js';
import { quoteValue } from '../../shown.js';
import { imageName, version } from '../../version.js';
import { answeredUsers, memberCount, noUserAnswer, rootExistsFinding, validateAnswers } from './answers.js';
import { parseMemberLine, printMemberLine } from './member-line.js';
import type { InterviewEnvironment, MachineFacts } from './observation.js';
import { type Answers, type ChoiceQuestion, type Question, type TextQuestion, textAnswer } from './question.js';
import { engineLabels } from './summary.js';

// What the wizard asks, in order. Which question comes next depends only on the answers so far.

const runQuestion = ({ hasSystemd, hasKubelet }: MachineFacts): ChoiceQuestion => ({
  kind: 'choice',
  id: 'run',
  message: 'Where will the cluster run?',
  default: defaultPlan.cluster.run,
  choices: [
    { value: 'local', label: 'on this machine', description: 'all members here: for a first try, and for development' },
    {
      value: 'systemd',
      label: 'on servers with systemd',
      description: `one member per server, as a systemd service${hasSystemd ? '; this host has systemd' : ''}`,
    },
    {
      value: 'static-pod',
      label: 'on servers with a kubelet',
      description: `one member per server, as a static pod${hasKubelet ? '; this host has a kubelet' : ''}`,
    },
    {
      value: 'statefulset',
      label: 'in a Kubernetes cluster',
      description: 'as a StatefulSet: writes manifests for kubectl apply',
    },
  ],
});

const engineQuestion = ({ hasEtcd }: MachineFacts): ChoiceQuestion => ({
  kind: 'choice',
  id: 'engine',
  message: 'Engine',
  default: defaultPlan.cluster.engine,
  choices: [
    {
      value: 'included',
      label: engineLabels.included,
      description: 'nothing else to install; serves the etcd v3 API',
    },
    {
      value: 'etcd',
      label: engineLabels.etcd,
      description: `the original, which ${hasEtcd ? 'is installed on this machine' : 'has to be installed'}`,
    },
  ],
});

const memberCounts = ['1', '3', '5', '7'];

/** A text prompt, because in a menu of numbers `3` could also mean the third line. */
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

function textQuestion(answers: Answers, id: string, message: string, proposal: string): TextQuestion {
  return {
    kind: 'text',
    id,
    message,
    default: proposal,
    check: async (value) => validateAnswers({ ...answers, [id]: value }),
  };
}

const earlierMembers = (answers: Answers, index: number) =>
  Array.from({ length: index }, (_, at) => parseMemberLine(textAnswer(answers, `member${at + 1}`), `m${at + 1}`));

/** Proposes free ports for members on this machine; elsewhere this host's address for the first one, and names for the others. */
async function memberQuestion(
  answers: Answers,
  index: number,
  { probe, observed }: InterviewEnvironment,
): Promise<TextQuestion> {
  const id = `member${index + 1}`;
  const name = `m${index + 1}`;
  const local = answers.run === 'local';
  const earlier = earlierMembers(answers, index);
  const elsewhere = index === 0 ? (observed.address ?? name) : name;
  const host = local ? (earlier[0]?.host ?? '127.0.0.1') : elsewhere;
  const taken = new Set(earlier.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]));
  const ports = local ? await findFreePorts(index, host, taken, probe) : { clientPort: 2379, peerPort: 2380 };
  const message = `Member ${index + 1} of ${memberCount(answers)}: name and address`;
  const question = textQuestion(answers, id, message, printMemberLine({ name, host, ...ports }));
  const check = async (value: string): Promise<Finding | undefined> =>
    (await question.check(value)) ?? (local ? probeMemberPorts(parseMemberLine(value, name), probe) : undefined);
  return { ...question, check };
}

/** The members of a StatefulSet get their names and addresses from Kubernetes. */
function podQuestions(answers: Answers): Question[] {
  const namespace = textQuestion(answers, 'namespace', 'Namespace', defaultKubernetes.namespace);
  if (answers.engine !== 'included') return [namespace];
  return [namespace, textQuestion(answers, 'image', 'Image, which you will build and push', imageName(version()))];
}

function userName(answers: Answers, index: number): Question {
  const id = `user${index}Name`;
  const first = index === 1;
  const message = first
    ? `First user besides root (${noUserAnswer} for none)`
    : `Another user (${noUserAnswer} for none)`;
  const question = textQuestion(answers, id, message, first ? 'app' : noUserAnswer);
  return {
    ...question,
    check: async (value) => {
      if (value === rootUserAndRole) return rootExistsFinding;
      return value === noUserAnswer ? undefined : question.check(value);
    },
  };
}

const userAccess = (name: string, index: number): Question => ({
  kind: 'choice',
  id: `user${index}Access`,
  message: `Permissions of ${name}`,
  default: 'readwrite',
  choices: [
    { value: 'readwrite', label: 'read and write', description: 'only keys under a prefix, which you enter next' },
    { value: 'read', label: 'read', description: 'only keys under a prefix, which you enter next' },
    { value: 'root', label: 'everything', description: 'as root: every key, users, roles and members' },
  ],
});

function userQuestions(answers: Answers, name: string, index: number): Question[] {
  const prefix = textQuestion(answers, `user${index}Prefix`, `Key prefix of ${name}`, `/${name}/`);
  const password: Question = {
    kind: 'yes-no',
    id: `user${index}Password`,
    message: `Allow ${name} to sign in with a password, besides its certificate?`,
    default: false,
  };
  const secret: Question = {
    kind: 'secret',
    id: `user${index}Secret`,
    message: `Password of ${name} (Enter generates one)`,
    default: '',
    check: async (value) => (value === '' ? undefined : validatePassword(value)),
  };
  return [
    userAccess(name, index),
    ...(answers[`user${index}Access`] === 'root' ? [] : [prefix]),
    password,
    ...(answers[`user${index}Password`] === true ? [secret] : []),
  ];
}

function accessQuestions(answers: Answers): Question[] {
  const users = answeredUsers(answers);
  const known = users.flatMap(({ name }, index) => [
    userName(answers, index + 1),
    ...userQuestions(answers, name, index + 1),
  ]);
  return [...known, userName(answers, users.length + 1)];
}

/** The ids of questions whose default is accepted without asking in every run mode. */
const assumedAnywhere = /^user\d+Password$|^user(?!1N)\d+Name$/;

/**
 * Whether the default is accepted without asking. A local cluster needs two answers; the rest can be changed before it
 * is created.
 */
const isAssumed = ({ id, kind }: Question, { run }: Answers): boolean =>
  (run === 'local' && id !== 'count' && kind !== 'secret') || assumedAnywhere.test(id);

async function firstOpen(answers: Answers, surroundings: InterviewEnvironment): Promise<Question | undefined> {
  const { observed } = surroundings;
  const open = (question: Question): boolean => answers[question.id] === undefined;
  const cluster = textQuestion(answers, 'cluster', 'Cluster name', defaultPlan.cluster.name);
  const general = [runQuestion(observed), cluster, engineQuestion(observed), count].find(open);
  if (general !== undefined) return general;
  if (answers.run === 'statefulset') return [...podQuestions(answers), ...accessQuestions(answers)].find(open);
  for (let index = 0; index < memberCount(answers); index += 1) {
    if (answers[`member${index + 1}`] === undefined) return memberQuestion(answers, index, surroundings);
  }
  return accessQuestions(answers).find(open);
}

/** The first question that has no answer yet; undefined when all have one. */
export async function nextQuestion(
  answers: Answers,
  surroundings: InterviewEnvironment,
): Promise<Question | undefined> {
  const question = await firstOpen(answers, surroundings);
  return question === undefined ? undefined : { ...question, assumed: isAssumed(question, answers) };
}
