import { decideNewUsers, type UserRequest } from '../../../wizard/operations/users/new-user.js';
import type { AccessState } from '../../../wizard/operations/users/state.js';
import { permissionsIn, testDecisions } from './access-state.js';

const addBoth = (state: AccessState, fields: Partial<UserRequest>) =>
  decideNewUsers(state, { name: 'bob', roles: ['ops'], permissions: [], ...fields }, ['bob', 'eve'], {});
const eachHas = (entry: string) => ({ plan: `bob: ${entry}; eve: ${entry}`, store: 'bob + ops; eve + ops' });

testDecisions('several new users', addBoth, [
  ['each gets the end date', {}, { until: '2031-01-31' }, eachHas('ops 2031-01-31')],
  ['each is long-lived', {}, { longLived: true }, eachHas('ops longLived=true')],
  ['each gets a password', {}, { password: true }, eachHas('ops password=true')],
  ['each is for the application', {}, { application: 'patroni' }, eachHas('ops application=patroni password=true')],
  [
    'they share the role of the first',
    {},
    { roles: [], permissions: permissionsIn('read /c/') },
    {
      plan: 'bob-reader: read /c/; bob: bob-reader; eve: bob-reader',
      store: 'bob-reader: read /c/; bob + bob-reader; eve + bob-reader',
    },
  ],
]);
