import test from 'ava';
import { AccessDecision, planEditOf } from '../../../wizard/operations/users/decision.ts';
import { permissionsIn, stateOf, testDecisions } from './access-state.ts';

testDecisions(
  'a decision',
  (state, change: (decision: AccessDecision) => void) => {
    const decision = new AccessDecision(state);
    change(decision);
    return decision;
  },
  [
    [
      'deletes a user',
      { users: { bob: 'ops' } },
      (decision) => decision.users.set('bob', undefined),
      { plan: 'bob: deleted' },
    ],
    [
      "keeps the plan's entry of a role that it creates in the store",
      {},
      (decision) => decision.createRole({ name: 'team', permissions: permissionsIn('read /b/') }),
      { store: 'team: read /b/' },
    ],
    [
      'completes the half-created role of a user who is added again',
      { storedRoles: { team: '' } },
      (decision) => decision.putUser({ name: 'ann', roles: ['team'], password: false }),
      { store: 'team: readwrite /a/, read /b/; ann + team' },
    ],
  ],
);

test('a decision writes only the changed fields of a user, and no defaults', (t) => {
  const decision = new AccessDecision(stateOf({}));
  decision.grantRole('ann', 'ops', undefined);
  const text = 'access:\n  users:\n    - name: ann\n      roles: [team]\n';
  t.is(planEditOf(decision)(text, decision.state.plan), text.replace('team', 'team, ops'));
});
