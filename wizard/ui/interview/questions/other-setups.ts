// What the wizard offers besides a new cluster.

import { withoutTlsHint } from '../../../operations/adopt/adopted-plan.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { type Answers, createChoiceQuestion, createTextQuestion, textAnswer } from '../../cli/prompts/question.ts';
import { checkPathExists, type MenuTask, pathAnswer } from './task.ts';

const wordsOf = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== '');

/** Requires at least one word, and none that looks like an option. The command itself validates the values. */
function checkWords(text: string): Finding | undefined {
  if (wordsOf(text).length === 0) return { what: 'type at least one' };
  return wordsOf(text).some((word) => word.startsWith('-')) ? { what: 'none may begin with -' } : undefined;
}

const tlsFiles = {
  cacert: 'CA certificate',
  'ca-key': 'Key of the CA, to issue certificates',
  cert: 'Client certificate, preferably of root',
  key: 'Key of that certificate',
};

function isUnneeded(id: string, answers: Answers): boolean {
  if (id === 'key' && answers.cert === '') return true;
  return Boolean(answers['ca-key']) && ['cert', 'key'].includes(id);
}

function checkEndpoints(text: string): Finding | undefined {
  const plain = wordsOf(text).find((endpoint) => endpoint.startsWith('http://'));
  if (plain === undefined) return checkWords(text);
  return { what: `${plain} has no TLS, so it can't be adopted`, hint: withoutTlsHint };
}

const adoption: MenuTask = {
  id: 'adopt',
  label: 'it exists already',
  description: 'adopt an etcd: writes a plan for it and reports its problems, without changing it',
  questions: [
    createTextQuestion('endpoints', 'Endpoint of a member', 'https://127.0.0.1:2379', checkEndpoints),
    ...Object.entries(tlsFiles).map(([id, title]) =>
      createTextQuestion(id, `${title} (a file; Enter for none)`, '', (path) =>
        path === '' ? undefined : checkPathExists(path),
      ),
    ),
  ],
  skips: isUnneeded,
  confirmation: 'here',
  command: (answers: Answers) => [
    'adopt',
    '--endpoints',
    ...wordsOf(textAnswer(answers, 'endpoints')),
    ...Object.keys(tlsFiles).flatMap((id) =>
      answers[id] && !isUnneeded(id, answers) ? [`--${id}`, pathAnswer(answers, id)] : [],
    ),
  ],
};

const certificates: MenuTask = {
  id: 'certificates',
  label: 'nowhere: I only need certificates',
  description: 'creates a CA, and issues a certificate for a server, a peer or a client',
  questions: [
    createChoiceQuestion('profile', 'Certificate for', [
      ['server', 'a server', 'which clients connect to'],
      ['peer', 'a peer', "for the connections between etcd's members"],
      ['client', 'a client', 'its name is the user name'],
    ]),
    createTextQuestion('names', 'Host names and addresses, or the user name', '', checkWords),
  ],
  confirmation: 'here',
  command: (answers) => ['cert', 'issue', textAnswer(answers, 'profile'), ...wordsOf(textAnswer(answers, 'names'))],
};

export const otherSetups: readonly MenuTask[] = [adoption, certificates];
