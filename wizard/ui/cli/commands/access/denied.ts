import { type DeniedRequest, fetchDeniedRequests, mergeMembers } from '../../../../access/denied.ts';
import { engineFor } from '../../../../members/engine/engines.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatTimestamp, quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { readPlan } from '../plan-file.ts';

/**
 * Matches the gRPC methods that need write access. Locks and elections are transactions, and every transaction counts
 * as a write, because read-only ones are rare.
 */
const writingMethods = /\/(Put|DeleteRange|Txn|Lock|Unlock|Campaign|Proclaim|Resign)$/;

const methodName = ({ method }: Pick<DeniedRequest, 'method'>): string => quoteIfNeeded(method.replace(/^.*\//, ''));

/**
 * Whether the request is authorized by permissions on keys. Compaction and all other services require the role root.
 */
const usesKeys = ({ method }: DeniedRequest): boolean => /\.(KV|Watch|Lease|Lock|Election)\/(?!Compact$)/.test(method);

function sayRemedies(terminal: Terminal, requests: readonly DeniedRequest[]): void {
  const denied = requests.filter(({ reason = '' }) => reason.includes('permission denied'));
  const onKeys = denied.filter((request) => usesKeys(request) && request.keys.length > 0);
  const access = onKeys.some(({ method }) => writingMethods.test(method)) ? 'readwrite' : 'read';
  if (onKeys.length > 0) terminal.say(`to allow a prefix: ${command('role grant ROLE', `--${access}`, 'PREFIX')}`);
  const reserved = new Set(denied.filter((request) => !usesKeys(request)).map(methodName));
  if (reserved.size > 0)
    terminal.say(
      `only the role root allows ${[...reserved].join(', ')}; it also allows everything else: ${command('user grant USER root')}`,
    );
}

export async function accessDeniedCommand(context: Context, given: Options<'access denied'>): Promise<CommandResult> {
  const { terminal, dir, signal } = context;
  const plan = await readPlan(context);
  const engine = engineFor(plan);
  if (!engine.recordsDenials)
    throw usageError(
      `${engine.title} does not record rejected requests`,
      `${command('access explain USER KEY')} checks a key; members with the setting log-level: debug log each request`,
    );
  const { requests: all, unread } = await fetchDeniedRequests(plan, dir, signal);
  if (unread.length === plan.members.length)
    throw new WizardError('not-running', `no member could be asked: ${unread[0]?.reason}`, {
      hint: [{ command: ['status'] }],
    });
  const requests = all.filter(({ user }) => given.user === undefined || user === given.user);
  for (const { member, reason } of unread) terminal.warn(`${member} could not be asked: ${reason}`);
  return { json: () => ({ requests, unread }), text: () => printRequests(terminal, requests) };
}

function printRequests(terminal: Terminal, requests: readonly DeniedRequest[]): void {
  if (requests.length === 0) {
    terminal.say('no request was rejected since the members started');
    return;
  }
  terminal.table([
    ['LAST (UTC)', 'COUNT', 'USER', 'REQUEST', 'KEYS', 'REASON'],
    ...mergeMembers(requests).map(({ time, count, user, method, keys, reason = '' }) => [
      formatTimestamp(time),
      String(count),
      user ? quoteIfNeeded(user) : '-',
      methodName({ method }),
      keys.join(', ') || '-',
      reason.replace(/^.*etcdserver: /, ''),
    ]),
  ]);
  sayRemedies(terminal, requests);
}
