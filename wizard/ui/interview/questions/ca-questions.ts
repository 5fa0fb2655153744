// The questions about the CA. They are asked only if the user chooses to change the default.

import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { command } from '../../../util/errors/hints.ts';
import type { CheckedCa, SetupChecks } from '../../cli/prompts/machine-facts.ts';
import {
  type Answers,
  assumed,
  createChoiceQuestion,
  createTextQuestion,
  type Question,
  textAnswer,
} from '../../cli/prompts/question.ts';
import { expandHome } from './answer-edits.ts';
import { planFromAnswers } from './answers.ts';
import { serverFacts } from './server-questions.ts';
import { checkPathExists } from './task.ts';

const caQuestion = (): Question =>
  createChoiceQuestion('ca', 'Certificate authority (CA)', [
    ['new', 'a new CA', 'only for this cluster; one that the folder already has is kept'],
    ['import', "your company's", `needs its key; without that, quit and run ${command('cert ca-request')}`],
  ]);

const checkOptionalFile = (path: string): Finding | undefined => (path === '' ? undefined : checkPathExists(path));

const fileQuestions: readonly Question[] = [
  createTextQuestion('caCertificate', 'CA certificate (a PEM or PKCS#12 file)', '', checkPathExists),
  createTextQuestion('caKey', 'CA key (a file; Enter for PKCS#12)', '', checkOptionalFile),
  createTextQuestion('caRoot', 'Root certificate above it (a file; Enter for none)', '', checkOptionalFile),
];

const caFailureQuestion = (failure: WizardError): Question => ({
  kind: 'choice',
  id: 'caFailure',
  message: 'How do you want to continue?',
  default: 'files',
  choices: [
    {
      value: 'files',
      label: 'Change the files',
      description: 'your other answers are kept',
      reopens: fileQuestions.map(({ id }) => id),
    },
    { value: 'ca', label: 'Choose the CA again', description: 'your other answers are kept', reopens: ['ca'] },
  ],
  failure,
});

async function checkChosenCa(answers: Answers, checks: SetupChecks): Promise<CheckedCa | WizardError | undefined> {
  if (answers.ca !== 'import') return undefined;
  const pathOf = (id: string): string => expandHome(textAnswer(answers, id));
  const files = {
    certificate: pathOf('caCertificate'),
    ...(answers.caKey !== '' && { key: pathOf('caKey') }),
    ...(answers.caRoot !== '' && { root: pathOf('caRoot') }),
  };
  return checks.ownCa(files, planFromAnswers(answers, await serverFacts(answers, checks)).plan);
}

/** Returns the CA to import, or undefined if the user supplies none. Call it once all questions are answered. */
export async function chosenCa(answers: Answers, checks: SetupChecks): Promise<CheckedCa | undefined> {
  const ca = await checkChosenCa(answers, checks);
  if (ca instanceof WizardError) throw ca;
  return ca;
}

export async function* caQuestions(answers: Answers, checks: SetupChecks): AsyncGenerator<Question> {
  yield assumed(caQuestion());
  if (answers.ca === 'import') yield* fileQuestions;
  const ca = await checkChosenCa(answers, checks);
  if (ca instanceof WizardError) yield caFailureQuestion(ca);
  else
    yield assumed({
      kind: 'yes-no',
      id: 'encryptCa',
      message: 'Protect the CA key with a passphrase?',
      default: ca?.isEncrypted === true,
    });
}
