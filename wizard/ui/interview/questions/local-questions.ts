// The questions for members that run as processes on this machine.

import { findFreePort, findFreePorts, type PortProbe, probeMemberPorts } from '../../../members/runtime/ports.ts';
import { isLoopback } from '../../../plan/address.ts';
import { defaultPortal } from '../../../plan/values.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { checkListenAddress, defaultListenAddress } from '../../cli/listen-option.ts';
import type { InterviewEnvironment } from '../../cli/prompts/machine-facts.ts';
import { parseMemberLine, printMemberLine } from '../../cli/prompts/member-line.ts';
import { type Answers, assumed, type Question, type TextQuestion, textAnswer } from '../../cli/prompts/question.ts';
import { chosenPorts, isReachable, localAddress } from './addresses.ts';
import { memberIds, planQuestion } from './answers.ts';
import { preflightQuestions } from './check-questions.ts';
import { clusterEditQuestions } from './edit-questions.ts';

const listenQuestion = (probe: PortProbe): TextQuestion => ({
  kind: 'text',
  id: 'listen',
  message: 'Address to listen on',
  explanation:
    "With this machine's network address or DNS name, or 0.0.0.0, other machines can reach the members and a portal for invitations.",
  default: defaultListenAddress,
  check: (listen) => checkListenAddress(listen, probe),
});

const earlierMembers = (answers: Answers, index: number) =>
  Array.from({ length: index }, (_, at) => parseMemberLine(textAnswer(answers, `member${at + 1}`), `m${at + 1}`));

/** Creates the question for a local member's name and address. It proposes free ports, unless the user chose ports. */
async function memberQuestion(answers: Answers, index: number, probe: PortProbe): Promise<TextQuestion> {
  const name = `m${index + 1}`;
  const earlier = earlierMembers(answers, index);
  const address = localAddress(answers);
  const host = earlier[0]?.host ?? address.host;
  const taken = new Set(earlier.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]));
  const ports = chosenPorts(answers, index) ?? (await findFreePorts(index, address.listen ?? host, taken, probe));
  const message = `Member ${index + 1} of ${answers.count}: name and address`;
  const question = planQuestion(answers, `member${index + 1}`, message, printMemberLine({ name, host, ...ports }));
  async function check(value: string): Promise<Finding | undefined> {
    const finding = await question.check(value);
    if (finding !== undefined) return finding;
    const member = { ...address, ...parseMemberLine(value, name) };
    if (isReachable(answers) && isLoopback(member.host))
      return { what: `other machines can't reach ${member.host}`, hint: `use ${address.host}` };
    return probeMemberPorts(member, probe);
  }
  return { ...question, check };
}

async function portalPortQuestion(answers: Answers, probe: PortProbe): Promise<TextQuestion> {
  const { host, listen = host } = localAddress(answers);
  const members = earlierMembers(answers, memberIds(answers).length);
  const probeBesideMembers: PortProbe = async (address, port) => {
    const owner = members.find(({ clientPort, peerPort }) => port === clientPort || port === peerPort);
    return owner === undefined ? probe(address, port) : { what: `${port} is a port of ${owner.name}` };
  };
  const free = await findFreePort(listen, defaultPortal.port, probeBesideMembers);
  const question = planQuestion(answers, 'portalPort', 'Port of the portal', String(free));
  return {
    ...question,
    check: async (value) => (await question.check(value)) ?? probeBesideMembers(listen, Number(value)),
  };
}

export async function* localQuestions(answers: Answers, environment: InterviewEnvironment): AsyncGenerator<Question> {
  const { probe } = environment;
  yield assumed(listenQuestion(probe));
  for (const [index, id] of memberIds(answers).entries())
    if (answers[id] === undefined) yield assumed(await memberQuestion(answers, index, probe));
  if (isReachable(answers) && answers.portalPort === undefined) yield assumed(await portalPortQuestion(answers, probe));
  yield* clusterEditQuestions(answers);
  yield* preflightQuestions(answers, environment);
}
