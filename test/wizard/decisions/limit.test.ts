// The guard has to hold for any decision, so these are deliberately wrong.

import test from 'ava';
import { fromPlanPermission, type Permission } from '../../../wizard/members/client/permissions.ts';
import { checkDecision } from '../../../wizard/operations/users/commit.ts';
import { AccessDecision } from '../../../wizard/operations/users/decision.ts';
import { type AccessState, readAccessState } from '../../../wizard/operations/users/state.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { testWorkspace } from '../../support/workspace.ts';
import { permissionsIn, testDecisions } from './access-state.ts';
import { createPlan, writePlan } from './fixtures.ts';

type Change = (decision: AccessDecision) => void;

function decide(state: AccessState, change: Change): AccessDecision {
  const decision = new AccessDecision(state);
  change(decision);
  return decision;
}

const stored = (text: string): Permission[] => permissionsIn(text).map(fromPlanPermission);

testDecisions<Change>('limit', decide, [
  ['an unnamed role is not granted', {}, ({ granted }) => granted.set('ann', ['ops', 'root']), { store: 'ann + none' }],
  [
    'access to every key does not allow root',
    { roles: { team: 'readwrite' } },
    ({ granted }) => granted.set('ann', ['root']),
    { store: 'ann + none' },
  ],
  [
    'a role gets only the named permissions',
    {},
    (decision) => {
      decision.allow([], permissionsIn('read /c/'));
      decision.storedRoles.set('ops', stored('read /ops/, read /c/, read /secret/'));
    },
    { store: 'ops: read /ops/, read /c/' },
  ],
  [
    'access that the user has may move to another role',
    {},
    ({ storedRoles, granted }) => {
      storedRoles.set('copy', stored('read /b/, read /secret/'));
      granted.set('ann', ['copy']);
    },
    { store: 'copy: read /b/; ann + copy' },
  ],
  [
    'it may not move to a role that another user has',
    { users: { ann: 'team, ops', bob: 'ops' } },
    ({ storedRoles }) => storedRoles.set('ops', stored('read /ops/, read /b/')),
    { store: 'ops: read /ops/' },
  ],
  [
    'a revocation always reaches the history',
    { events: [{ kind: 'granted', user: 'kim', role: 'root', source: 'request' }] },
    (decision) => decision.revokeRole('kim', 'root'),
    { store: 'kim - root', events: 'revoked kim root' },
  ],
  [
    'a store that is down is not taken for an empty one',
    { storedUsers: { ann: null }, unreachable: 'down' },
    ({ granted }) => granted.set('ann', ['team']),
    { store: 'ann + team' },
  ],
  [
    'the history gets no unnamed role either',
    {},
    (decision) => decision.grantRole('kim', 'ops', undefined),
    { store: 'kim + none' },
  ],
]);

testDecisions<Change>('end dates', decide, [
  [
    'a date for one role extends no other role of the user',
    { users: { ann: 'team 2031-01-31, ops 2031-01-31' } },
    (decision) => {
      decision.redated.set('ann', ['ops']);
      for (const role of ['team', 'ops']) decision.setEndDate('ann', role, undefined);
    },
    /role team is 2031-01-31, and this command does not name that role/,
  ],
  [
    'a role that keeps its date is no obstacle',
    { users: { ann: 'team 2031-01-31' } },
    (decision) => {
      decision.allow(['team']);
      decision.redated.set('ann', []);
      decision.grantRole('ann', 'team', '2031-01-31');
    },
    { store: 'ann + team' },
  ],
]);

test('a decision is limited before it is written', async (t) => {
  const dir = temporaryFolder(t);
  const until = { root: '2099-01-31' };
  const plan = createPlan({ access: { users: [{ name: 'ann' }, { name: 'bob', roles: ['root'], until }] } });
  writePlan(dir, plan);
  const workspace = testWorkspace(dir, plan);
  // As if an empty store had responded.
  const state = { ...(await readAccessState(workspace)), unreachable: undefined };
  const wrong = decide(state, (each) => {
    each.granted.set('ann', ['root']);
    each.setEndDate('bob', 'root', undefined);
  });
  const { decision } = await checkDecision(workspace, wrong, {});
  t.deepEqual(decision.granted.get('ann'), []);
  t.deepEqual(decision.user('bob')?.until, until);
});
