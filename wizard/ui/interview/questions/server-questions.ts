// The questions for members on servers, one of which may be this machine.

import type { ServerFacts } from '../../../members/runtime/ssh/survey.ts';
import { publicAddress } from '../../../plan/server-addresses.ts';
import { memberNames, parseServerList, serverListExample } from '../../../plan/server-list.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import type { InterviewEnvironment, SetupChecks } from '../../cli/prompts/machine-facts.ts';
import { printMemberLine } from '../../cli/prompts/member-line.ts';
import { type Answers, assumed, createChoiceQuestion, type Question } from '../../cli/prompts/question.ts';
import { chosenPorts } from './addresses.ts';
import { choseFilesOnly, memberIds, namesFiles, planQuestion, serversText } from './answers.ts';
import { failureQuestion, preflightQuestions } from './check-questions.ts';
import { clusterEditQuestions } from './edit-questions.ts';
import { installerQuestions } from './installer-questions.ts';

/** Returns what the servers reported over SSH. Empty if there are no servers to log in to, or a login failed. */
export async function serverFacts(answers: Answers, checks: SetupChecks): Promise<readonly ServerFacts[]> {
  const text = serversText(answers);
  const found = text === undefined || namesFiles(answers) ? [] : await checks.survey(text);
  return found instanceof WizardError ? [] : found;
}

const outerAddress = (server: ServerFacts): string => publicAddress(server) ?? server.address;

const networkQuestion = (facts: readonly ServerFacts[]): Question =>
  createChoiceQuestion('network', 'Which addresses will members and clients use?', [
    [
      'private',
      'the private ones',
      `${facts.map(({ address }) => address).join(', ')}: for clients in the same network or VPN`,
    ],
    ['public', 'the public ones', `${facts.map(outerAddress).join(', ')}: open ports 2379 and 2380 in the firewall`],
  ]);

/** Rejects ports in the list of servers, where they would be read as SSH ports. */
function checkNoPort(text: string): Finding | undefined {
  if (!parseServerList(text).servers.some(({ destination }) => destination.startsWith('ssh://'))) return undefined;
  return {
    what: 'name the servers without ports',
    hint: 'members use 2379 and 2380, unless you choose others with --port or under "Change something"',
  };
}

function addressesQuestion(answers: Answers): Question {
  const question = planQuestion(answers, 'servers', 'Addresses or DNS names of the servers:', '');
  return {
    ...question,
    explanation: 'Name 1, 3 or 5 servers as members and clients reach them, such as: 10.0.0.1 10.0.0.2 10.0.0.3',
    isList: true,
    async check(value) {
      const finding = (await question.check(value)) ?? checkNoPort(value);
      if (finding?.hint !== serverListExample) return finding;
      return {
        what: finding.what.replace('a server for ssh', 'an address or DNS name'),
        hint: 'for example: 10.0.0.1 10.0.0.2 db3.example.com',
      };
    },
  };
}

export async function* serverQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  if (namesFiles(answers)) yield addressesQuestion(answers);
  else if (answers.run !== 'service')
    yield {
      ...planQuestion(answers, 'servers', 'Servers, as you type them after ssh:', ''),
      explanation: 'Name 1, 3 or 5 servers, such as: ubuntu@10.0.0.1 ubuntu@10.0.0.2 db3',
      isList: true,
    };
  const text = serversText(answers) ?? '';
  const survey = namesFiles(answers) ? [] : await environment.checks.survey(text);
  if (survey instanceof WizardError) yield failureQuestion(answers, survey);
  const facts = survey instanceof WizardError ? [] : survey;
  if (facts.some((server) => publicAddress(server) !== undefined)) yield networkQuestion(facts);
  const { servers } = parseServerList(text);
  for (const [at, id] of memberIds(answers).entries()) {
    const server = facts[at];
    const host =
      (server && (answers.network === 'public' ? outerAddress(server) : server.address)) ?? servers[at]?.host ?? '';
    const line = printMemberLine({
      name: memberNames(servers)[at] ?? '',
      host,
      clientPort: 2379,
      peerPort: 2380,
      ...chosenPorts(answers, at),
    });
    yield assumed(planQuestion(answers, id, `Member ${at + 1} of ${servers.length}: name and address`, line));
  }
  yield* clusterEditQuestions(answers);
  if (facts.length > 0) yield* preflightQuestions(answers, environment, facts);
  if (choseFilesOnly(answers)) yield* installerQuestions(answers, environment);
}

export const validityQuestion = (answers: Answers): Question =>
  createChoiceQuestion('validity', 'Validity of certificates', [
    ['long', 'as long as the CA', 'members and applications need no renewal; people renew every year'],
    [
      'year',
      'one year, with renewal',
      choseFilesOnly(answers)
        ? 'you renew them, and copy them to the servers and the application'
        : "a timer on this machine needs SSH and sudo without prompts; you copy the application's kit",
    ],
  ]);
