import test from 'ava';
import { desiredAccess, usersWithPendingDecisions } from '../../../wizard/access/desired/desired.ts';
import { type AccessFacts, byName } from '../../../wizard/access/desired/facts.ts';
import type { AccessFilter } from '../../../wizard/access/desired/filter.ts';
import type { PortalUser } from '../../../wizard/access/records/people.ts';
import { type Given, stateOf } from './access-state.ts';

interface Situation extends Given {
  /** All that the plan has ever had. */
  readonly declared?: Given;
  /** The portal's record of sam. */
  readonly record?: Partial<PortalUser>;
  readonly facts?: Partial<AccessFacts>;
}

function factsOf({ declared = {}, record, facts: others, ...given }: Situation): AccessFacts {
  const { facts } = stateOf(given);
  const plan = facts.plan && { ...facts.plan, everDeclared: stateOf(declared).facts.store };
  const usual = { name: 'sam', issuer: 'idp', subject: '1', roles: ['team'], at: '2029-06-01T00:00:00.000Z' };
  return { ...facts, plan, records: byName(record === undefined ? [] : [{ ...usual, ...record }]), ...others };
}

const formatRoles = (roles: readonly string[] | undefined): string =>
  roles === undefined ? 'deleted' : roles.join(', ') || 'none';

/** The users who change, the deleted roles, the new events and the changed records. */
function changesOf(situation: Situation, filter: AccessFilter): string {
  const facts = factsOf(situation);
  const { target, decisions, records } = desiredAccess(facts, filter);
  const changed = [...new Set([...facts.store.users.keys(), ...target.users.keys()])].filter(
    (name) => formatRoles(facts.store.users.get(name)) !== formatRoles(target.users.get(name)),
  );
  return [
    ...changed.map((name) => `${name}: ${formatRoles(target.users.get(name))}`),
    ...[...facts.store.roles.keys()].filter((role) => !target.roles.has(role)).map((role) => `role ${role}: deleted`),
    ...decisions.map(({ kind, role }) => `${kind} ${role}`),
    ...[...records.values()].map((each) => `${each?.isStale ? 'stale ' : ''}record: ${formatRoles(each?.roles)}`),
  ].join('; ');
}

const granted = (user: string, role: string, source: 'plan' | 'request' | 'sign-in' | 'store') =>
  ({ kind: 'granted', user, role, source }) as const;
const ended = (...grant: Parameters<typeof granted>) =>
  [granted(...grant), { ...granted(...grant), kind: 'revoked' }] as const;

const annHasOps = { storedUsers: { ann: 'team, ops' } };
const annsHistory = [granted('ann', 'team', 'plan')];
const samsHistory = [{ kind: 'signed-in', user: 'sam', account: 'idp 1' }, granted('sam', 'team', 'sign-in')] as const;
const signedIn: Situation = { storedUsers: { sam: 'team' }, events: samsHistory, record: {} };
/** The store is from the time when sam had ops instead of team. */
const rolledBack: Situation = {
  storedUsers: { sam: 'ops' },
  events: [...ended('sam', 'ops', 'sign-in'), ...samsHistory],
  record: { roles: ['ops'] },
};
const approval = { kind: 'approved', user: 'kim', role: 'team' } as const;
const approvalOfSam = [{ ...approval, id: '1', user: 'sam' }, granted('sam', 'team', 'request')];
const approved: Situation = { storedUsers: { sam: 'team' }, events: approvalOfSam, record: { issuer: 'request' } };
const overdue: Situation = {
  storedUsers: { old: 'team' },
  events: [{ ...granted('old', 'team', 'store'), until: '2029-06-01T00:00:00.000Z' }],
};

const levels = ['decisions', 'add', 'update', 'exact', 'prune'] as const;

/** A level that is not listed makes the same changes as the one before it. */
const byLevel: Record<string, readonly [Situation, Partial<Record<AccessFilter['level'], string>>]> = {
  'a planned role that a user lacks': [{ storedUsers: { ann: '' } }, { add: 'ann: team' }],
  'a planned user without roles': [{ users: { bob: '' }, storedUsers: { bob: null } }, { add: 'bob: none' }],
  'a grant that the plan has withdrawn': [
    { users: { ann: '' }, storedUsers: { ann: 'team' } },
    { update: 'ann: none' },
  ],
  'the same with a history that lacks the grant': [
    { users: { ann: '' }, storedUsers: { ann: 'team' }, events: [granted('root', 'root', 'plan')] },
    { update: 'ann: none', exact: 'ann: none; granted team' },
  ],
  'a planned grant that has ended': [
    { users: { ann: 'team 2029-06-01' }, storedUsers: { ann: 'team' } },
    { decisions: 'ann: none' },
  ],
  'a logged grant that has ended': [overdue, { decisions: 'old: none', prune: 'old: deleted' }],
  'a direct grant without a history': [annHasOps, { exact: 'ann: team' }],
  'a direct grant that the history lacks': [{ ...annHasOps, events: annsHistory }, { exact: 'ann: team; granted ops' }],
  'a direct grant that the history has': [
    { ...annHasOps, events: [...annsHistory, granted('ann', 'ops', 'store')] },
    { exact: 'ann: team' },
  ],
  'a revoked role that has reappeared': [
    { ...annHasOps, events: [...annsHistory, ...ended('ann', 'ops', 'plan')] },
    { exact: 'ann: team; granted ops' },
  ],
  'a requested role that was revoked': [
    { ...annHasOps, events: [...ended('ann', 'ops', 'request'), ...annsHistory] },
    { decisions: 'ann: team' },
  ],
  'a user whom only the store has': [{ storedUsers: { old: 'team' } }, { prune: 'old: deleted' }],
  'a user whom the plan once had': [
    { storedUsers: { old: 'team' }, declared: { users: { old: 'team' } } },
    { prune: 'old: deleted' },
  ],
  'a role that only the store has': [{ storedRoles: { old: '' } }, { prune: 'role old: deleted' }],
  'a role that the plan once had': [
    { storedRoles: { old: '' }, declared: { roles: { old: '' } } },
    { prune: 'role old: deleted' },
  ],
  'a site without the plan': [{ ...annHasOps, facts: { plan: undefined } }, {}],
  'a signed-in user': [signedIn, {}],
  'a direct grant to a signed-in user whose name the plan once had': [
    { ...signedIn, storedUsers: { sam: 'team, ops' }, declared: { users: { sam: 'ops' } } },
    { exact: 'sam: team; granted ops' },
  ],
  "a direct revocation of a group's role": [
    { ...signedIn, storedUsers: { sam: '' } },
    { add: 'sam: team', update: '', exact: 'sam: team' },
  ],
  'a missing role of a group, with a history that may be outdated': [
    { ...signedIn, storedUsers: { sam: '' }, facts: { isLogCurrent: false } },
    { add: 'sam: team', update: '', exact: 'sam: team' },
  ],
  'a signed-in user whom the store lacks': [{ events: samsHistory }, { decisions: 'sam: team; stale record: team' }],
  'the record of an earlier account': [
    { ...signedIn, storedUsers: { sam: '' }, record: { subject: '2', at: '2028-01-01T00:00:00.000Z' } },
    { decisions: 'sam: team; stale record: team' },
  ],
  'a signed-in user who was rolled back': [rolledBack, { decisions: 'sam: team; stale record: team' }],
  'the same with a history that may be outdated': [
    { ...rolledBack, facts: { isLogCurrent: false } },
    {
      decisions: 'sam: none; stale record: none',
      add: 'sam: team; stale record: team',
      update: 'sam: none; stale record: none',
    },
  ],
  "the same without the records' key": [
    { ...rolledBack, facts: { records: undefined } },
    { add: 'sam: ops, team', update: '' },
  ],
  'a direct grant to a user who was rolled back': [
    { ...signedIn, storedUsers: { sam: 'ops' }, record: { roles: [] } },
    { decisions: 'sam: ops, team; stale record: team', exact: 'sam: team; granted ops; stale record: team' },
  ],
  'the same if the history has the grant': [
    { storedUsers: { sam: 'ops' }, events: [...samsHistory, granted('sam', 'ops', 'store')], record: { roles: [] } },
    { decisions: 'sam: ops, team; stale record: team', exact: 'sam: team; stale record: team' },
  ],
  'a role that the plan gave to a former user of the name': [
    { storedUsers: { sam: 'ops' }, events: [granted('sam', 'ops', 'plan'), ...samsHistory], record: { roles: [] } },
    { decisions: 'sam: team; stale record: team' },
  ],
  'a signed-in user whose record was deleted': [
    { storedUsers: { sam: '' }, events: samsHistory },
    {
      decisions: 'stale record: team',
      add: 'sam: team; stale record: team',
      update: 'stale record: team',
      exact: 'sam: team; stale record: team',
    },
  ],
  'an approved user whom the store lacks': [
    { events: [approval, granted('kim', 'team', 'request')], facts: { isLogCurrent: false } },
    { decisions: 'kim: team; record: team' },
  ],
  'the same without roles': [{ events: [approval] }, { decisions: 'kim: none; record: none' }],
  "a direct grant of an approved user's former role": [
    { ...approved, storedUsers: { sam: 'team, ops' }, events: [...approvalOfSam, ...ended('sam', 'ops', 'request')] },
    { exact: 'sam: team' },
  ],
  'a signed-in user without roles whom the store lacks': [{ events: samsHistory.slice(0, 1) }, {}],
  'the record of a removed user': [{ removed: ['sam'], record: {} }, { decisions: 'record: deleted' }],
  'the same while the store has the user': [
    { removed: ['sam'], storedUsers: { sam: '' }, record: {} },
    { prune: 'sam: deleted; record: deleted' },
  ],
  'a record with the name of a planned user': [
    { users: { sam: 'ops' }, events: [granted('sam', 'ops', 'plan')], record: { issuer: 'request' } },
    { decisions: 'record: deleted' },
  ],
};

for (const [title, [situation, changes]] of Object.entries(byLevel))
  test(`the desired access at each level for ${title}`, (t) => {
    let expected = '';
    for (const level of levels) {
      expected = changes[level] ?? expected;
      t.is(changesOf(situation, { level }), expected, level);
    }
  });

const lacksBoth = { users: { ann: 'team, ops' }, storedUsers: { ann: '' } };
const annsOps = new Map([['ann', ['ops']]]);
const removal = (name: string, fromStore: boolean) => ({
  removals: byName([{ name, at: '2028-01-01T00:00:00.000Z', roles: ['ops'], fromStore }]),
});
const removedUser = (fromStore: boolean) => ({ storedUsers: { old: 'ops' }, facts: removal('old', fromStore) });
const withRemovals = { level: 'decisions', removals: true } as const;
const decisions = { level: 'decisions' } as const;
const inStaff = (roles: string[]): Situation => ({
  storedUsers: { sam: 'team, ops' },
  events: [...samsHistory, granted('sam', 'ops', 'request')],
  record: { groups: ['staff'] },
  facts: { groupRoles: { roles: { staff: roles }, blocked: [] } },
});

const filtered: Record<string, readonly [Situation, AccessFilter, string]> = {
  'only the selected users': [lacksBoth, { level: 'add', users: ['root'] }, ''],
  'only the selected roles': [lacksBoth, { level: 'add', roles: ['ops'] }, 'ann: ops'],
  "only a user's own selection": [lacksBoth, { level: 'exact', roles: ['team'], granted: annsOps }, 'ann: ops'],
  'no direct grant outside the selection': [annHasOps, { level: 'exact', roles: ['team'] }, ''],
  'a named revocation, with a trace of the grant': [
    { ...annHasOps, events: annsHistory },
    { ...decisions, revoked: annsOps },
    'ann: team; granted ops',
  ],
  'no revocation of an active grant': [{ users: { ann: 'ops' } }, { ...decisions, revoked: annsOps }, ''],
  'a removal': [removedUser(true), withRemovals, 'old: deleted'],
  'no removal unless it is requested': [removedUser(true), decisions, ''],
  'no removal of a name that was planned since': [
    { ...removedUser(true), events: [granted('old', 'ops', 'plan')] },
    withRemovals,
    '',
  ],
  'no removal that spares the store': [removedUser(false), withRemovals, ''],
  "the revocation of a former user's role": [{ ...annHasOps, facts: removal('ann', true) }, withRemovals, 'ann: team'],
  'no such revocation unless it is requested': [{ ...annHasOps, facts: removal('ann', true) }, decisions, ''],
  'nothing for a group with the same roles': [inStaff(['team', 'unknown']), decisions, ''],
  "a group's new role, beside a requested one": [
    inStaff(['root']),
    decisions,
    'sam: ops, root; revoked team; granted root; record: root',
  ],
  'the same at the level exact': [
    inStaff(['root']),
    { level: 'exact' },
    'sam: ops, root; revoked team; granted root; record: root',
  ],
  "a group's new role, beside a direct grant": [
    { ...inStaff(['root']), events: samsHistory, storedRoles: { root: null } },
    decisions,
    'sam: ops, root; revoked team; granted root; record: root',
  ],
  "a group's new role in the place of one that only the record has": [
    { ...inStaff(['root']), events: [] },
    decisions,
    'sam: ops, root; granted root; record: root',
  ],
  'nothing from the groups for an approved user': [{ ...inStaff([]), ...approved }, decisions, ''],
  'the loss of all roles with those of the groups': [
    inStaff([]),
    decisions,
    'sam: none; revoked team; revoked ops; record: none',
  ],
};

for (const [title, [situation, filter, expected]] of Object.entries(filtered))
  test(`the desired access has ${title}`, (t) => {
    t.is(changesOf(situation, filter), expected);
  });

test('a decision is pending for a user who was rolled back, or whose grant has ended', (t) => {
  const pending = [signedIn, rolledBack, overdue].map((each) => usersWithPendingDecisions(factsOf(each)));
  t.deepEqual(pending, [[], ['sam'], ['old']]);
});
