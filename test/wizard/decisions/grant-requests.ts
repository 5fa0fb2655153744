// The requests and situations that the tests of grants share.

import type { GrantRequest } from '../../../wizard/operations/users/grant-decisions.ts';
import { type Given, listIn, permissionsIn } from './access-state.ts';

/** `ann: team, read /c/ until 2031-01-31` */
export function requestOf(text: string): GrantRequest {
  const [user = '', items = '', until] = text.split(/: | until /);
  const roles = listIn(items).filter((item) => !item.includes(' '));
  return {
    user,
    roles,
    permissions: listIn(items)
      .filter((item) => item.includes(' '))
      .flatMap(permissionsIn),
    ...(until === 'never' ? { isPermanent: true } : { until }),
  };
}

export const reader = (permissions: string, grants = 'ann-reader'): Given => ({
  roles: { 'ann-reader': permissions },
  users: { ann: grants },
});
export const approved: Given = {
  storedUsers: { kim: 'team' },
  events: [
    { kind: 'approved', user: 'kim', role: 'team' },
    { kind: 'granted', user: 'kim', role: 'team', source: 'request' },
  ],
};
