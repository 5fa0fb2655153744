// The questions for servers that get their files from installers: the engine's source, and backups on the hosts.

import { defaultEtcdVersion } from '../../../members/engine/etcd-versions.ts';
import { defaultNodeVersion } from '../../../members/packaging/node-versions.ts';
import type { InstallerRelease } from '../../../members/packaging/release.ts';
import { hostLayoutFor } from '../../../members/runtime/runtimes.ts';
import { editedValue } from '../../../plan/field-edits.ts';
import type { Plan } from '../../../plan/plan.ts';
import type { WizardError } from '../../../util/errors/errors.ts';
import type { InterviewEnvironment } from '../../cli/prompts/machine-facts.ts';
import { type Answers, assumed, type Choice, type Question } from '../../cli/prompts/question.ts';
import { editsFromAnswers } from './answer-edits.ts';
import {
  automaticRelease,
  chosenRunMode,
  namesFiles,
  planFromAnswers,
  planQuestion,
  releaseFromAnswers,
} from './answers.ts';
import { otherEtcdSource, reopening, retryChoice } from './check-questions.ts';
import {
  chosenProcessor,
  etcdDownloadChoice,
  etcdFileChoice,
  etcdInstalledChoice,
  etcdLocationQuestions,
  etcdSourceQuestion,
  nodeChoices,
  nodeFileQuestions,
  nodeSourceQuestion,
  processorQuestion,
  releaseQuestion,
} from './engine-source.ts';

const noInstallers = 'none';

const noInstallersChoice: Choice = {
  value: noInstallers,
  label: 'Write the files without programs',
  description: 'no installation scripts: you install everything with your own tools',
};

/** The ids of the questions that follow a release that could not be fetched. */
const etcdFailureId = 'etcdUnavailable';
const nodeFailureId = 'nodeUnavailable';

const writesInstallers = (answers: Answers): boolean =>
  answers.installers === true && [etcdFailureId, nodeFailureId].every((id) => answers[id] !== noInstallers);

/** Returns what the installers contain. Undefined if the answers ask for no installers. */
export function installersFromAnswers(answers: Answers): InstallerRelease | undefined {
  if (!writesInstallers(answers)) return undefined;
  // An answer that was given for SSH, before a check failed, names no version.
  const etcd = answers.etcdSource === 'download' ? { etcd: plannedVersion(answers) } : {};
  return { ...etcd, ...releaseFromAnswers(answers), architecture: chosenProcessor(answers) };
}

const plannedVersion = (answers: Answers): string =>
  String(editedValue(editsFromAnswers(answers), 'cluster', 'etcdVersion') ?? defaultEtcdVersion);

/** Whether the installers of this plan contain Quorate: as the engine, or for the portal and upkeep. */
export const installsQuorate = (plan: Plan): boolean =>
  plan.cluster.engine === 'included'
    ? plan.cluster.run === 'systemd' || plan.cluster.image === undefined
    : hostLayoutFor(plan).toolsRelease !== undefined;

export const versionQuestion = (answers: Answers, proposal: string): Question =>
  assumed(planQuestion(answers, 'etcd', 'Version of etcd', proposal));

function* etcdQuestions(answers: Answers, isUnattended: boolean): Generator<Question> {
  if (answers.installers !== true || chosenRunMode(answers) !== 'systemd') {
    if (namesFiles(answers)) yield versionQuestion(answers, automaticRelease);
    return;
  }
  const version = plannedVersion(answers);
  const download = etcdDownloadChoice(answers.etcd === automaticRelease ? version : String(answers.etcd ?? version));
  const installed = etcdInstalledChoice();
  // A script gets a download only if it names a version.
  const first = isUnattended ? [installed, download] : [download, installed];
  yield etcdSourceQuestion([...first, etcdFileChoice]);
  if (answers.etcdSource === 'download') yield versionQuestion(answers, version);
  yield* etcdLocationQuestions(answers, isUnattended);
}

const installersQuestion = (proposal: boolean): Question => ({
  kind: 'yes-no',
  id: 'installers',
  message: 'Write an installer for each server?',
  explanation:
    "An installer is a script that contains a server's files and programs. Without it, you install those with your own tools.",
  default: proposal,
});

const backupsQuestion: Question = {
  kind: 'yes-no',
  id: 'hostBackups',
  message: 'Save daily backups on the servers?',
  explanation: "For backups, each server runs Quorate, and gets a key with an administrator's access to the cluster.",
  default: true,
  assumed: true,
};

const asksForBackups = (answers: Answers): boolean =>
  chosenRunMode(answers) === 'systemd' && editedValue(editsFromAnswers(answers), 'upkeep', 'onHosts') === undefined;

async function* nodeQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  const { checks, isUnattended = false } = environment;
  yield processorQuestion(isUnattended);
  const choices = nodeChoices(await checks.findNodeObstacle(chosenProcessor(answers)));
  const question = assumed(nodeSourceQuestion(choices));
  // Without an option, a script gets the same Node.js as from `deploy --script`.
  yield isUnattended ? ({ ...question, default: 'download' } as Question) : question;
  if (answers.nodeSource === 'download')
    yield assumed(releaseQuestion('node', isUnattended ? automaticRelease : defaultNodeVersion));
  yield* nodeFileQuestions(answers);
}

/** @param corrections - The choices that reopen the answers which may have caused the failure. */
function failureQuestion(id: string, failure: WizardError, corrections: readonly Choice[]): Question {
  const choices = [...corrections, retryChoice, noInstallersChoice];
  return {
    kind: 'choice',
    id,
    message: 'How do you want to continue?',
    default: choices[0]?.value ?? '',
    choices,
    failure,
  };
}

/** Fetches etcd alone, so that a failure directly follows the answer that caused it. */
async function* etcdCheck(answers: Answers, { checks, isUnattended }: InterviewEnvironment): AsyncGenerator<Question> {
  if (answers.etcdSource !== 'download' && answers.etcdSource !== 'file') return;
  yield processorQuestion(isUnattended);
  const { etcd, architecture } = installersFromAnswers(answers) ?? {};
  if (etcd === undefined) return;
  const { upkeep, portal, ...withoutQuorate } = planFromAnswers(answers).plan;
  const failure = await checks.installerRelease(withoutQuorate, { etcd, architecture });
  if (failure !== undefined) yield failureQuestion(etcdFailureId, failure, [otherEtcdSource]);
}

const otherNodeSource: Choice = {
  ...reopening('nodeSource', 'Get Node.js in another way'),
  reopens: ['nodeSource', 'nodeFile', 'program'],
};

function nodeCorrections({ engine, hostBackups, nodeSource }: Answers): readonly Choice[] {
  // etcd needs Node.js only for the backups.
  const ofBackups =
    engine === 'etcd' && hostBackups === true
      ? [reopening('hostBackups', 'Change the backups, which need Node.js')]
      : [];
  return nodeSource === undefined ? [] : [otherNodeSource, ...ofBackups];
}

/** Asks what the installers contain, and fetches that. If it is unavailable, asks how to continue. */
export async function* installerQuestions(
  answers: Answers,
  environment: InterviewEnvironment,
): AsyncGenerator<Question> {
  const { checks, isUnattended = false } = environment;
  yield assumed(installersQuestion(!isUnattended), answers.run !== 'other-files');
  if (answers.engine === 'etcd') yield* etcdQuestions(answers, isUnattended);
  if (asksForBackups(answers)) yield backupsQuestion;
  if (answers.installers !== true) return;
  yield* etcdCheck(answers, environment);
  if (answers[etcdFailureId] !== undefined) return;
  const { plan } = planFromAnswers(answers);
  // A script's options are never dropped: the check below rejects those that have no effect.
  if (isUnattended || installsQuorate(plan)) yield* nodeQuestions(answers, environment);
  const release = installersFromAnswers(answers);
  const failure = release && (await checks.installerRelease(plan, release));
  if (failure !== undefined) yield failureQuestion(nodeFailureId, failure, nodeCorrections(answers));
}
