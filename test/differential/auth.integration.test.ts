import { requires } from '../support/required-tools.ts';
import { askAuth, forgetAuth } from './auth.ts';
import { authCommand, secured } from './auth-commands.ts';
import { isAsked } from './not-asked.ts';
import { checkSequences } from './property.ts';
import { age, Sequence } from './sequence.ts';
import { startBoth } from './servers.ts';

// conformance: Auth.AuthEnable Auth.Authenticate{*} Auth.UserAdd{name password options} Auth.UserGet{*} Auth.UserList
// conformance: Auth.UserDelete{*} Auth.UserChangePassword{name password} Auth.UserGrantRole{*} Auth.UserRevokeRole{*}
// conformance: Auth.RoleAdd{*} Auth.RoleGet{*} Auth.RoleList Auth.RoleDelete{*} Auth.RoleGrantPermission{*}
// conformance: Auth.RoleRevokePermission{*}
requires('etcd').test(
  'random commands of users, and on users and roles, come to the same on ours and on etcd',
  async (t) => {
    const both = await startBoth(t);
    await age(both);
    await checkSequences(t, authCommand, async (commands) => {
      await Promise.all([forgetAuth(both.theirs), forgetAuth(both.ours)]);
      const sequence = new Sequence(both);
      await sequence.begin();
      for (const command of [...secured, ...commands].filter(isAsked)) await sequence.step(command, askAuth);
    });
  },
);
