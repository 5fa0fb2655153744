// Users of single sign-on. The OIDC provider runs in the test's process, which servers can't reach.

import type { Kit } from '../clients.ts';
import { type Model, portalRoles, type Role, usersWhere, without, withUser } from '../model.ts';
import { combine, type Operation, when } from './operation.ts';
import { freeNames } from './users.ts';

const signedIn = (model: Model): string[] => usersWhere(model, (user) => user.owner === 'sso');
const common = { weight: 6, duringOutage: 'takes-effect', site: 'local', isEvent: true } as const;

export const ssoOperations = {
  'sign-in': {
    ...common,
    choices: (model) => when(model.hasSso, combine(freeNames(model), portalRoles)),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role, invited: true, owner: 'sso' }),
    async run({ portal }, [name = '', role]) {
      portal.setAccount(name, role);
      await portal.signIn(name);
    },
  },

  /** The portal notices it at the next renewal. */
  'change-group': {
    ...common,
    choices: (model) =>
      combine(signedIn(model), portalRoles).filter(([name = '', role]) => model.users[name]?.role !== role),
    next: (model, [name = '', role]) => withUser(model, name, { role: role as Role }),
    async run({ portal }, [name = '', role]) {
      portal.setAccount(name, role);
      await portal.renewKit(name);
    },
  },

  /** The account is deleted at the provider, and the kit's timer tries to renew. */
  leave: {
    ...common,
    choices: (model) => combine(signedIn(model)),
    next: (model, [name = '']) => ({ ...model, users: without(model.users, name), leavers: [...model.leavers, name] }),
    async run({ portal, clients }, [name = '']) {
      portal.setAccount(name, undefined);
      await portal.runRenewalScript(clients.current.get(name) as Kit);
      clients.end(name);
    },
  },
} satisfies Record<string, Operation>;
