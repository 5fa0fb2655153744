import { WizardError } from '../../errors.js';
import { skeleton } from '../../plan/look-alikes.js';
import { root } from '../../plan/plan.js';
import { quoted } from '../../shown.js';
import { type SealedClient, timeout } from './sealed.js';

/** @param reason for the log and for administrators */
export const nameTaken = (name: string, reason: string): WizardError =>
  new WizardError('not-invited', `the name ${name} is taken`, {
    reason,
    hint: 'ask the administrator for an invitation if it is yours',
  });

/**
 * Refuses a name for a new user that a user or a member has, or that looks like one.
 * @param mayExist for an account that has owned the name before
 * @throws WizardError `not-invited`
 */
export async function checkNameIsFree({ client }: SealedClient, name: string, mayExist = false): Promise<void> {
  const [users, members] = await Promise.all([client.auth.userList(timeout), client.memberList(timeout)]);
  if (name === root) throw nameTaken(name, `${root} is the administrator of the store`);
  if (!mayExist && users.includes(name)) throw nameTaken(name, `${name} is a user already`);
  const looks = skeleton(name);
  // A member's certificate would sign in as this user.
  if (members.some((member) => skeleton(member.name) === looks))
    throw nameTaken(name, `${quoted(name)} is the name of a member`);
  const other = [root, ...users].find((user) => user !== name && skeleton(user) === looks);
  if (other !== undefined) throw nameTaken(name, `${quoted(name)} looks like the user ${other}`);
}
