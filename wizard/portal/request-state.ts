// What a user is told about their last request for another role.

import { dayMs } from '#pki';
import type { AccessEvent } from '../access/history/events.ts';
import { readWaitingRequests } from '../access/records/decisions.ts';
import { quoteIfNeeded } from '../util/format.ts';
import type { PortalContext } from './context.ts';

const shownMs = 30 * dayMs;

function describeDecision({ kind, by, at, role = '', reason }: AccessEvent, requestedRole: string): string {
  const author = `by ${quoteIfNeeded(by)} on ${at.slice(0, 10)}`;
  if (kind === 'rejected') return `was rejected ${author}${reason ? `: ${reason}` : ''}`;
  return `was approved ${author}${role === requestedRole ? '' : `, with the role ${quoteIfNeeded(role)} instead`}`;
}

/** @returns undefined unless the user has requested another role recently */
export async function describeLastRequest(context: PortalContext, name: string): Promise<string | undefined> {
  const { history } = context;
  const now = context.now();
  const events = history.events.filter(({ user }) => user === name);
  const request = events.findLast(({ kind }) => kind === 'requested' || kind === 'removed');
  if (request?.kind !== 'requested' || now.getTime() - Date.parse(request.at) > shownMs) return undefined;
  // A request from before the first grant was a newcomer's, and may have been another person's.
  const before = events.slice(0, events.indexOf(request));
  if (before.findLast(({ kind }) => kind === 'granted' || kind === 'removed')?.kind !== 'granted') return undefined;
  const { role = '' } = request;
  const subject = `your request for the role ${quoteIfNeeded(role)}`;
  const decision = events.find(({ invitation }) => request.id === `request-${invitation}`);
  if (decision !== undefined) return `${subject} ${describeDecision(decision, role)}`;
  const waiting = await readWaitingRequests((await context.connection()).records, history.events, now);
  return waiting.some((each) => each.name === name && each.request !== undefined)
    ? `${subject} is waiting for approval`
    : `${subject} has expired without a decision; you can send it again`;
}
