// The questions for members on servers, one of which may be this machine.

import { dayMs, profiles } from '#pki';
import { WizardError } from '../../errors/errors.js';
import type { Finding } from '../../errors/finding.js';
import { encryptedCaObstacle } from '../../operations/upkeep/renewal.js';
import { applicationOf, applications } from '../../plan/applications.js';
import type { Plan } from '../../plan/plan.js';
import { publicAddress } from '../../plan/server-addresses.js';
import { parseServerList } from '../../plan/server-list.js';
import { defaultPki } from '../../plan/values.js';
import type { ServerFacts } from '../../runtime/ssh/survey.js';
import { choseFilesOnly, memberIds, planFromAnswers, planQuestion, serversText, uncheckedId } from './answers.js';
import { failureQuestion, preflightQuestions } from './check-questions.js';
import { printMemberLine } from './member-line.js';
import type { InterviewEnvironment, SetupChecks } from './observation.js';
import { type Answers, assumed, type Question } from './question.js';
import { createChoiceQuestion } from './task.js';

const longCertDays = 1825;

/** None if the members have no servers, or those could not be reached. */
export async function serverFacts(answers: Answers, checks: SetupChecks): Promise<readonly ServerFacts[]> {
  const text = serversText(answers);
  const found = text === undefined || answers.run === 'files' ? [] : await checks.survey(text);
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

/** In a list of servers, a port would be that of SSH. */
function checkNoPort(text: string): Finding | undefined {
  if (!parseServerList(text).servers.some(({ destination }) => destination.startsWith('ssh://'))) return undefined;
  return {
    what: 'name the servers without ports',
    hint: 'members use 2379 and 2380, which you can change in the plan',
  };
}

function addressesQuestion(answers: Answers): Question {
  const question = planQuestion(answers, 'servers', 'Addresses or DNS names of the servers:', '');
  return {
    ...question,
    explanation: 'Name 1, 3 or 5 servers as members and clients reach them, such as: 10.0.0.1 10.0.0.2 10.0.0.3',
    isList: true,
    check: async (value) => (await question.check(value)) ?? checkNoPort(value),
  };
}

export async function* serverQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  if (answers.run === 'files') yield addressesQuestion(answers);
  else if (answers.run !== 'service')
    yield {
      ...planQuestion(answers, 'servers', 'Servers, as you type them after ssh:', ''),
      explanation: 'Name 1, 3 or 5 servers, such as: ubuntu@10.0.0.1 ubuntu@10.0.0.2 db3',
      isList: true,
    };
  const text = serversText(answers) ?? '';
  const survey = answers.run === 'files' ? [] : await environment.checks.survey(text);
  if (survey instanceof WizardError) yield failureQuestion(answers, survey);
  const facts = survey instanceof WizardError ? [] : survey;
  if (facts.some((server) => publicAddress(server) !== undefined)) yield networkQuestion(facts);
  const { servers } = parseServerList(text);
  for (const [at, id] of memberIds(answers).entries()) {
    const server = facts[at];
    const host =
      (server && (answers.network === 'public' ? outerAddress(server) : server.address)) ?? servers[at]?.host ?? '';
    const line = printMemberLine({ name: `m${at + 1}`, host, clientPort: 2379, peerPort: 2380 });
    yield assumed(planQuestion(answers, id, `Member ${at + 1} of ${servers.length}: name and address`, line));
  }
  if (facts.length > 0) yield* preflightQuestions(answers, environment, facts);
}

/** What keeps a timer from renewing the certificates; undefined without servers, or if they are checked later. */
export async function renewalObstacles(answers: Answers, checks: SetupChecks): Promise<readonly Finding[] | undefined> {
  if (choseFilesOnly(answers)) return [{ what: 'you copy the files to the servers' }];
  if (serversText(answers) === undefined || answers[uncheckedId(answers)] !== undefined) return undefined;
  const { plan } = planFromAnswers(answers, await serverFacts(answers, checks));
  return [...(await checks.renewalObstacles(plan)), ...(answers.encryptCa === true ? [encryptedCaObstacle] : [])];
}

const dayAfter = (now: Date, days: number): string => new Date(now.getTime() + days * dayMs).toISOString().slice(0, 10);

/** When the first certificate of a new cluster expires. That for the JSON gateway has a shorter limit. */
export function firstExpiry(plan: Plan, now: Date, days = plan.pki.certDays): string {
  const name = applicationOf(plan);
  const usesGateway = name !== undefined && applications[name].usesGateway === true;
  return dayAfter(now, usesGateway ? Math.min(days, profiles['proxy-client'].daysMax) : days);
}

/** Offers longer-lived certificates if nothing will renew them. */
export async function* renewalQuestions(
  answers: Answers,
  { checks, now }: InterviewEnvironment,
): AsyncGenerator<Question> {
  const obstacles = (await renewalObstacles(answers, checks)) ?? [];
  if (obstacles.length === 0) return;
  const { certDays } = defaultPki;
  const { plan } = planFromAnswers(answers, await serverFacts(answers, checks));
  const [first, last] = [firstExpiry(plan, now, longCertDays), dayAfter(now, longCertDays)];
  yield {
    ...createChoiceQuestion('certDays', 'How long should certificates be valid?', [
      [
        String(longCertDays),
        first === last ? `five years, until ${last}` : `five years; the application's until ${first}`,
        'they can be revoked or renewed at any time',
      ],
      [
        String(certDays),
        `one year, until ${dayAfter(now, certDays)}`,
        'you renew them by hand, or enable automatic renewal later',
      ],
    ]),
    assumed: choseFilesOnly(answers),
    explanation: `Certificates can't be renewed automatically: ${obstacles.map(({ what }) => what).join('; ')}.`,
  };
}
