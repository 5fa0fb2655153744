import { AccessDecision } from '../../../wizard/operations/users/decision.ts';
import { refuseInheritedRoles } from '../../../wizard/operations/users/reused-names.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import type { User } from '../../../wizard/plan/plan.ts';
import { testDecisions } from './access-state.ts';

function admitOld(state: AccessState, fields: Partial<User>): AccessDecision {
  const decision = new AccessDecision(state);
  decision.putUser({ name: 'old', roles: ['ops'], password: false, ...fields });
  refuseInheritedRoles(decision);
  return decision;
}

const direct = { storedUsers: { old: 'ops, root' } };
const refusal = /already has a user old, with the roles root;/;
const store = 'old + ops';

testDecisions('a first kit', admitOld, [
  ['opens no role from etcdctl', direct, {}, refusal],
  ['unless it is named', direct, { roles: ['ops', 'root'] }, { plan: 'old: ops, root', store: 'old + ops, root' }],
  [
    'nor for a user who had their own certificate',
    { ...direct, users: { old: 'ops' }, fields: { old: { key: 'existing' } } },
    {},
    refusal,
  ],
  ['a user without a kit gains nothing', direct, { key: 'existing' }, { plan: 'old: ops key=existing', store }],
  ['nor does one who has a kit already', { ...direct, users: { old: 'ops' } }, {}, { store }],
]);
