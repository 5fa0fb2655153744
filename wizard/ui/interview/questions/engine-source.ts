// The questions about where servers get etcd and Node.js. `releaseFromAnswers` converts their answers to options.

import { defaultEtcdVersion } from '../../../members/engine/etcd-versions.ts';
import { isVersion } from '../../../members/packaging/downloads.ts';
import { defaultNodeVersion, isKnownPatchedNode } from '../../../members/packaging/node-versions.ts';
import {
  type Answers,
  assumed,
  type ChoiceRow,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
} from '../../cli/prompts/question.ts';
import { automaticRelease, planQuestion, releaseFromAnswers } from './answers.ts';
import { checkPathExists } from './task.ts';

export const programs = {
  etcd: { title: 'etcd', example: defaultEtcdVersion },
  node: { title: 'Node.js', example: defaultNodeVersion },
} as const;

export type Program = keyof typeof programs;

export function releaseQuestion(id: Program, proposal = automaticRelease): Question {
  const { title, example } = programs[id];
  return createTextQuestion(id, `${title}: a file, or a version such as ${example}`, proposal, (value) => {
    const source = releaseFromAnswers({ [id]: value })[id];
    return source === undefined || isVersion(source) ? undefined : checkPathExists(source);
  });
}

const fileQuestion = (id: string, message: string): Question => createTextQuestion(id, message, '', checkPathExists);

export const etcdFileQuestion = fileQuestion('etcdFile', 'Archive or binary of etcd:');

export const etcdDownloadChoice = (version: string): ChoiceRow => [
  'download',
  `a download of etcd ${version}`,
  'this machine downloads it from github.com, and verifies its checksum',
];

export const etcdFileChoice: ChoiceRow = [
  'file',
  'a file on this machine',
  'an official release archive, or the binary',
];

export const etcdInstalledChoice = (description = 'you name its path; Quorate installs no etcd'): ChoiceRow => [
  'installed',
  'they have it already',
  description,
];

export const etcdSourceQuestion = (choices: readonly ChoiceRow[]): Question =>
  createChoiceQuestion('etcdSource', 'Where do the servers get etcd?', choices);

/** The questions that follow from the choice of a file, or of an etcd that the servers have. */
export function etcdLocationQuestions(answers: Answers, isUnattended: boolean): readonly Question[] {
  if (answers.etcdSource === 'file') return [etcdFileQuestion];
  if (answers.etcdSource !== 'installed' || isUnattended) return [];
  return [planQuestion(answers, 'etcdPath', 'Path of etcd on the servers:', '/usr/local/bin/etcd')];
}

const overSshChoice: ChoiceRow = [
  'download',
  'a download, where it is missing',
  `servers without an etcd in PATH get ${defaultEtcdVersion}, which this machine downloads from github.com`,
];

/** The questions about etcd for servers that Quorate installs over SSH. */
export function* etcdOverSshQuestions(answers: Answers, isUnattended: boolean): Generator<Question> {
  yield etcdSourceQuestion([overSshChoice, etcdInstalledChoice(), etcdFileChoice]);
  if (answers.etcdSource === 'download') yield assumed(releaseQuestion('etcd'));
  yield* etcdLocationQuestions(answers, isUnattended);
}

const nodeDownloadChoice: ChoiceRow = [
  'download',
  `a download of Node.js ${defaultNodeVersion}`,
  'this machine downloads it from nodejs.org, and verifies its checksum',
];

const nodeFileChoices: readonly ChoiceRow[] = [
  ['file', 'an archive on this machine', 'node-vVERSION-linux-CPU.tar.gz from nodejs.org'],
  ['program', 'an archive from quorate program', 'Quorate and Node.js in one file, built on another machine'],
];

/**
 * Lists the sources of the Node.js in installers, the recommended one first.
 * @param obstacle - Why this machine's Node.js does not run on the servers, if it does not.
 */
export function nodeChoices(obstacle: string | undefined): readonly ChoiceRow[] {
  if (obstacle !== undefined) return [nodeDownloadChoice, ...nodeFileChoices];
  const version = process.versions.node;
  const label = `this machine's Node.js ${version}`;
  return isKnownPatchedNode(version)
    ? [['own', label, 'needs no download'], nodeDownloadChoice, ...nodeFileChoices]
    : [nodeDownloadChoice, ['own', label, 'needs no download, but may lack security fixes'], ...nodeFileChoices];
}

export const nodeSourceQuestion = (choices: readonly ChoiceRow[]): Question => ({
  ...createChoiceQuestion('nodeSource', 'Where do the servers get Node.js?', choices),
  explanation: 'Quorate needs it there: for the included store, for backups and for the portal.',
});

export function nodeFileQuestions({ nodeSource }: Answers): readonly Question[] {
  if (nodeSource === 'file') return [fileQuestion('nodeFile', 'Archive of Node.js:')];
  return nodeSource === 'program' ? [fileQuestion('program', 'File that quorate program wrote:')] : [];
}

/** The answer that selects the processor of a named file, or else of this machine, as if `--arch` were omitted. */
const automaticProcessor = 'automatic';

/** Asks for the servers' processor. On Linux it is likely to be this machine's, so the default is assumed. */
export function processorQuestion(isUnattended = false): Question {
  const question = createChoiceQuestion('arch', "The servers' processor", [
    ['x86_64', 'x64', 'Intel and AMD'],
    ['aarch64', 'arm64', 'such as Graviton and Ampere'],
    [automaticProcessor, 'as on this machine', 'or as in a file that you name'],
  ]);
  const isAssumed = isUnattended || process.platform === 'linux';
  return isAssumed ? assumed({ ...question, default: automaticProcessor }) : question;
}

/** Returns the chosen processor, as `uname -m` prints it. */
export const chosenProcessor = ({ arch }: Answers): string | undefined =>
  typeof arch === 'string' && arch !== automaticProcessor ? arch : undefined;
