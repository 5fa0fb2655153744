// Words what users may still have open. The functions are pure.

import { everyClient } from '../../dir/owed-restarts.ts';
import { type NextStep, renderHint } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import type { OpenConnections } from './open-connections.ts';

const maxNames = 10;

export function formatHolders(open: readonly Pick<OpenConnections, 'user'>[]): string {
  const users = [...new Set(open.map(({ user }) => user))]
    .map((user) => (user === everyClient ? 'clients from before auth' : quoteIfNeeded(user)))
    .sort();
  return users.slice(0, maxNames).join(', ') + (users.length > maxNames ? ` and ${users.length - maxNames} more` : '');
}

/** Returns one sentence about open connections and one about open watches, where there are any. */
export function describeOpenConnections(
  open: readonly Pick<OpenConnections, 'kind' | 'user'>[],
): ReadonlyMap<OpenConnections['kind'], string> {
  const describe = (kind: OpenConnections['kind']): string => {
    const own = open.filter((each) => each.kind === kind);
    if (kind === 'connections')
      return `a certificate of ${formatHolders(own)} was revoked, but etcd keeps serving connections that were open then`;
    const users = own.filter(({ user }) => user !== everyClient);
    const causes = [
      ...(users.length < own.length ? ['auth was enabled'] : []),
      ...(users.length > 0 ? [`${formatHolders(users)} lost a role, a permission or a password`] : []),
    ];
    return `${causes.join(' and ')}, but etcd keeps serving watches that were open then`;
  };
  return new Map([...new Set(open.map(({ kind }) => kind))].map((kind) => [kind, describe(kind)]));
}

export function restartSteps(open: readonly OpenConnections[]): readonly NextStep[] {
  const names = [...new Set(open.flatMap(({ members }) => members))];
  const accepting = [...new Set(open.flatMap(({ accepting }) => accepting))];
  const first = accepting.length === 0 ? '' : `first get the revocation list to ${accepting.join(', ')}, and then `;
  return [{ text: `to close them, ${first}restart ${names.join(', ')}`, command: ['restart'] }];
}

/** Returns a warning for each kind (connections or watches), with the command that closes them. */
export const openConnectionWarnings = (open: readonly OpenConnections[]): readonly string[] =>
  [...describeOpenConnections(open).values()].map((what) => `${what}; ${renderHint(restartSteps(open))}`);
