// Derives the addresses and ports of the members and the portal from the answers for `--listen` and `--port`.

import { isLoopback } from '../../../plan/address.ts';
import type { Member } from '../../../plan/plan.ts';
import { defaultPortal } from '../../../plan/values.ts';
import { validateNumberFlag } from '../../../util/errors/usage.ts';
import { quoteIfNeeded } from '../../../util/format.ts';
import { addressFor, defaultListenAddress, type LocalAddress, portalAt } from '../../cli/listen-option.ts';
import { type Answers, assumed, createTextQuestion, type Question, textAnswer } from '../../cli/prompts/question.ts';
import { hasAnswer } from './answer-edits.ts';

export const localAddress = (answers: Answers): LocalAddress =>
  addressFor(textAnswer(answers, 'listen', defaultListenAddress));

export const isReachable = (answers: Answers): boolean => !isLoopback(localAddress(answers).host);

/** Members on one machine connect to each other over loopback, so that they keep quorum if its address changes. */
export const localPeerFields = (answers: Answers): Pick<Member, 'peerHost'> =>
  isReachable(answers) ? { peerHost: defaultListenAddress } : {};

/** Adds a portal to a local cluster that other machines can reach, so that invitations work immediately. */
export function portalFields(answers: Answers): object {
  if (!isReachable(answers)) return {};
  return { portal: portalAt(localAddress(answers), Number(answers.portalPort ?? defaultPortal.port)) };
}

/**
 * Returns a member's ports if the user chose a client port. Members that share this machine get consecutive ports.
 * @param index - The member's position, starting at 0.
 */
export function chosenPorts(answers: Answers, index: number): Pick<Member, 'clientPort' | 'peerPort'> | undefined {
  if (!hasAnswer(answers, 'port')) return undefined;
  const clientPort = Number(answers.port) + (answers.run === 'local' ? 2 * index : 0);
  return { clientPort, peerPort: clientPort + 1 };
}

/** The highest client port that leaves room for the peer port and the metrics port, which are the next two. */
const maxClientPort = 65_533;

export const portQuestion: Question = assumed(
  createTextQuestion('port', 'Client port', '', (port) => {
    if (!hasAnswer({ port }, 'port')) return undefined;
    return validateNumberFlag('port', quoteIfNeeded(port.slice(0, 20)), 1, maxClientPort);
  }),
);
