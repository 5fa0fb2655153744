import { confusableSkeleton } from '../../plan/look-alikes.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { quoteValue } from '../../util/format.ts';
import type { Revocations } from './revocations.ts';
import { type EncryptedStore, storeCallOptions } from './sealed.ts';

/**
 * Builds the error for a user name that is not available.
 * @param reason - The explanation for the log and for administrators.
 */
export const nameTakenError = (name: string, reason: string): WizardError =>
  new WizardError('not-invited', `the name ${name} is taken`, {
    reason,
    hint: 'if this is your user name: for another role, sign in or run quorate user request KIT-FOLDER --role ROLE; for another device, ask the administrator for an invitation',
  });

/**
 * Checks that a new user may have this name. It must not be the name of a user or a member, look like one, or be held
 * after a removal.
 * @param mayExist - Allows an existing user with exactly this name, for an account that has owned the name before.
 * @throws {@link WizardError} `not-invited` if the name is not available.
 */
export async function checkNameIsFree(
  { client }: EncryptedStore,
  revocations: Revocations,
  name: string,
  mayExist = false,
): Promise<void> {
  const [users, members] = await Promise.all([
    client.auth.userList(storeCallOptions),
    client.memberList(storeCallOptions),
  ]);
  if (name === rootUserAndRole) throw nameTakenError(name, `${rootUserAndRole} is the administrator of the store`);
  if (!mayExist && users.includes(name)) throw nameTakenError(name, `${name} is a user already`);
  if (revocations.users.some((each) => each.name === name && each.nameState === 'held'))
    throw nameTakenError(
      name,
      `the name ${name} can't be used again: a member may accept a certificate of the removed user. Once all reject it, quorate apply --live on the machine with DIR frees the name; etcd also needs quorate restart`,
    );
  const looks = confusableSkeleton(name);
  // Reject a member's name, because that member's certificate would authenticate as the new user.
  if (members.some((member) => confusableSkeleton(member.name) === looks))
    throw nameTakenError(name, `${quoteValue(name)} is the name of a member`);
  const other = [rootUserAndRole, ...users].find((user) => user !== name && confusableSkeleton(user) === looks);
  if (other !== undefined) throw nameTakenError(name, `${quoteValue(name)} looks like the user ${other}`);
}
