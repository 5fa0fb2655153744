import { ClusterError } from '#cluster';
import { reconcileRoles } from '../../../access/reconcile.js';
import { skeleton } from '../../../plan/look-alikes.js';
import { root } from '../../../plan/plan.js';
import { quoted } from '../../../shown.js';
import type { IssuedCertificate } from '../../records/invitations.js';
import { accountOf, findPerson, type Person, recordPerson } from '../../records/people.js';
import { type SealedClient, timeout } from '../../records/sealed.js';
import { noAccess } from './account.js';

/**
 * Refuses a name that belongs to somebody else: to a user of the plan, who is invited, to a member, whose certificate would sign in as
 * this user, or to another account.
 * @param certificates the valid ones for this name
 * @throws WizardError `not-invited`
 */
export async function checkName(
  store: SealedClient,
  person: Pick<Person, 'name' | 'issuer' | 'subject'>,
  certificates: readonly IssuedCertificate[],
): Promise<void> {
  const { name, issuer, subject } = person;
  const [known, users, members] = await Promise.all([
    findPerson(store, name),
    store.client.auth.userList(timeout),
    store.client.memberList(timeout),
  ]);
  // Their certificates would sign in as the new one.
  if (known !== undefined && (known.issuer !== issuer || known.subject !== subject))
    throw noAccess(`${name} signed in with another account before: quorate user remove ${name} ends that`);
  if (name === root) throw noAccess(`${root} is the administrator of the store`);
  if (known === undefined && users.includes(name))
    throw noAccess(
      `${name} is a user of the plan`,
      `${name} is a user already`,
      'ask the administrator for an invitation',
    );
  // After a restore the store may have forgotten the user to whom they were issued.
  if (known === undefined && certificates.some(({ account }) => account !== accountOf(person)))
    throw noAccess(`another user named ${name} has valid certificates: quorate user remove ${name} revokes them`);
  const looks = skeleton(name);
  if (members.some((member) => skeleton(member.name) === looks))
    throw noAccess(`${quoted(name)} is the name of a member`);
  const other = [root, ...users].find((user) => user !== name && skeleton(user) === looks);
  if (other !== undefined) throw noAccess(`${quoted(name)} looks like the user ${other}`);
}

/** Records a person, and gives the user in the store exactly their roles. Safe to repeat after an interruption. */
export async function syncOidcUser(store: SealedClient, person: Person): Promise<void> {
  const { name, roles } = person;
  // First, so that the user is not taken for one of the plan when the rest fails.
  await recordPerson(store, person);
  const { auth } = store.client;
  await reconcileRoles(auth, name, () => roles, { create: true }).catch(async (error: unknown) => {
    if (!(error instanceof ClusterError) || error.code !== 'role-not-found') throw error;
    const existing = [root, ...(await auth.roleList(timeout))];
    const missing = roles.find((role) => !existing.includes(role));
    throw noAccess(`the store lacks the role ${missing}: quorate access apply adds it`);
  });
}
