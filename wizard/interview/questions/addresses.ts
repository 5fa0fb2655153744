// What the answers of `--listen` and `--port` mean for the members and the portal.

import { type Answers, assumed, createTextQuestion, type Question, textAnswer } from '../../cli/prompts/question.js';
import { validateNumberFlag } from '../../errors/usage.js';
import { isIpAddress, isLoopback, isUnspecified } from '../../plan/address.js';
import type { Member } from '../../plan/plan.js';
import { defaultPortal, newPortalGraceDays } from '../../plan/values.js';
import { quoteIfNeeded } from '../../util/format.js';
import { detectHostAddress } from '../../util/host-address.js';
import { hasAnswer } from './answer-edits.js';

export const defaultListenAddress = '127.0.0.1';

/** Clients can't connect to 0.0.0.0, so kits and links then name this machine's address. */
export function localAddress(answers: Answers): Pick<Member, 'host' | 'listen'> {
  const listen = textAnswer(answers, 'listen', defaultListenAddress);
  return isUnspecified(listen) ? { host: detectHostAddress() ?? listen, listen } : { host: listen };
}

export const isReachable = (answers: Answers): boolean => !isLoopback(localAddress(answers).host);

/** A local cluster that other machines can reach has a portal, so that an invitation works at once. */
export function portalFields(answers: Answers): object {
  if (!isReachable(answers)) return {};
  const { host, listen = host } = localAddress(answers);
  const port = Number(answers.portalPort ?? defaultPortal.port);
  return { portal: { host, port, ...(isIpAddress(listen) && { listen }), graceDays: newPortalGraceDays } };
}

/** Members that share this machine get consecutive ports. @param index of the member, from 0 */
export function chosenPorts(answers: Answers, index: number): Pick<Member, 'clientPort' | 'peerPort'> | undefined {
  if (!hasAnswer(answers, 'port')) return undefined;
  const clientPort = Number(answers.port) + (answers.run === 'local' ? 2 * index : 0);
  return { clientPort, peerPort: clientPort + 1 };
}

/** The peer port and the metrics port follow it. */
const maxClientPort = 65_533;

export const portQuestion: Question = assumed(
  createTextQuestion('port', 'Client port', '', (port) => {
    if (!hasAnswer({ port }, 'port')) return undefined;
    return validateNumberFlag('port', quoteIfNeeded(port.slice(0, 20)), 1, maxClientPort);
  }),
);
