// Describes a restore in a few words, and lists the access that results.

import { byName } from '../../../wizard/access/desired/facts.ts';
import {
  type AccessCopy,
  continuedAccess,
  correctedAccess,
  type RestoreFacts,
  stoppedAccess,
} from '../../../wizard/access/desired/restored.ts';
import type { PortalUser } from '../../../wizard/access/records/people.ts';
import { datesIn, formatDates, type Given, stateOf } from './access-state.ts';

/** The store of `Given` is the snapshot, which has revision 10. */
export interface Situation extends Given {
  readonly passwords?: Readonly<Record<string, string>>;
  /** The store's end dates. If they are given, the result lists those after the restore. */
  readonly dates?: string;
  /** The portal's record of sam. */
  readonly record?: Partial<PortalUser>;
  /** All that the plan has ever had. */
  readonly declared?: Given;
  /** The running cluster. Without it, the cluster is lost. */
  readonly running?: Given & Pick<Situation, 'passwords' | 'dates'>;
  /** Whether the store is the data of a stopped cluster instead. It lists the passwords that the plan has dropped. */
  readonly stopped?: readonly string[];
  /** The plan's roles to list too. */
  readonly shownRoles?: readonly string[];
  readonly facts?: Partial<RestoreFacts>;
}

const sam = { name: 'sam', issuer: 'idp', subject: '1', roles: ['team'], at: '2028-01-01T00:00:00.000Z' };

const copyOf = (given: Situation): AccessCopy => ({
  ...stateOf(given).facts.store,
  passwords: new Map(Object.entries(given.passwords ?? {})),
  ...(given.dates !== undefined && { dates: datesIn(given.dates) }),
  records: byName(given.record ? [{ ...sam, ...given.record }] : []),
});

/** Lists the users besides root as `NAME:PASSWORD ROLES`, the roles outside the plan, and what the user is told. */
export function outcomeOf(situation: Situation): string {
  const { facts: known, history } = stateOf(situation);
  const facts = {
    ...known,
    plan: { ...known.plan, everDeclared: situation.declared && stateOf(situation.declared).facts.store },
    history,
    origin: 'own',
    revision: 10,
    keepsUsers: false,
    keepsDirectGrants: false,
    kitPasswords: new Map(),
    recordedPasswords: new Map(),
    ...situation.facts,
  } as RestoreFacts;
  const { running } = situation;
  const snapshot = copyOf(situation);
  const { stopped } = situation;
  const ofData = stopped && stoppedAccess(facts, snapshot, stopped);
  const access =
    ofData ?? (running ? continuedAccess(facts, snapshot, copyOf(running)) : correctedAccess(facts, snapshot));
  const { users, roles, passwords, leftOut, withoutPassword, awaitingPortal } = access;
  const login = (name: string): string => (passwords.has(name) ? `${name}:${passwords.get(name)}` : name);
  return [
    ...[...users].flatMap(([name, held]) => (name === 'root' ? [] : [login(name), ...held].join(' '))).sort(),
    ...[...roles].flatMap(([role, ranges]) =>
      facts.plan.roles.has(role) && !situation.shownRoles?.includes(role)
        ? []
        : `role ${role} ${ranges.map(({ access, key }) => `${access} ${key}`).join(', ')}`,
    ),
    ...(situation.dates === undefined ? [] : [`dates: ${formatDates(access) || 'none'}`]),
    ...(situation.record === undefined ? [] : [`record: ${access.records?.get('sam')?.roles ?? 'deleted'}`]),
    ...Object.entries({ leftOut, withoutPassword, awaitingPortal }).flatMap(([what, names]) =>
      names.length === 0 ? [] : `${what} ${names}`,
    ),
  ].join('; ');
}
