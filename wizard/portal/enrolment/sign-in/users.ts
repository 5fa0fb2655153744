// SSO users in the store: which account owns which name, and their roles.

import { isDeepStrictEqual } from 'node:util';
import { desiredAccess, existsAmong } from '../../../access/desired/desired.ts';
import { groupRoleEvents, signInAuthor } from '../../../access/desired/sign-in.ts';
import { isAfterRemoval, resolveUser } from '../../../access/desired/user.ts';
import { checkNameIsFree, nameTakenError } from '../../../access/records/names.ts';
import { accountKey, isSameIssuer, type PortalUser } from '../../../access/records/people.ts';
import { readAccessFacts, syncAccess } from '../../../access/sync.ts';
import type { SignInSettings } from '../../../plan/plan.ts';
import type { PortalContext } from '../../context.ts';
import { endedError } from '../../errors.ts';
import { noAccessError, type OidcAccount, signedOutError, userNameFromClaims } from './account.ts';

/**
 * Returns the user name for an account. Only issuer and subject are stable (OpenID Connect Core 5.7), so a known
 * account keeps its name.
 * @throws {@link WizardError} `not-invited` if a new account's name is invalid, or belongs to another user.
 */
export async function resolveAccountUser(
  context: PortalContext,
  settings: SignInSettings,
  account: OidcAccount,
): Promise<string> {
  const { files, register, accounts } = context;
  const { store } = await context.connection();
  const { issuer, formerIssuers = [] } = settings;
  const { subject } = account;
  const people = await accounts.list();
  const known = people.find((each) => isSameIssuer(each.issuer, issuer) && each.subject === subject);
  if (known !== undefined) return known.name;
  // Users can often rename themselves at the provider.
  const former = context.history.events.findLast(
    (event) => event.kind === 'signed-in' && event.account === accountKey({ issuer, subject }),
  );
  if (former !== undefined && settings.blocked?.includes(former.user))
    throw endedError('sign-in', 'removed', `${former.user} is in portal.signIn.blocked`);
  const name = userNameFromClaims(account, files.settings);
  const other = people.find((each) => each.name === name);
  if (other !== undefined) {
    if (formerIssuers.some((former) => isSameIssuer(former, other.issuer) && !isSameIssuer(former, issuer)))
      return name;
    throw noAccessError(
      `${name} belongs to another account: to free the name, run quorate user remove ${name}, and delete it from portal.signIn.blocked`,
    );
  }
  if (files.settings.jobs?.some(({ user }) => user === name)) throw nameTakenError(name, `${name} is a user already`);
  const claim = await context.access.claimTo(name);
  if (claim?.account === accountKey({ issuer, subject })) return name;
  // A restore or a key deletion may have removed a former user's record. Their certificates would authenticate as the
  // new user.
  const certificates = await register.validOf(name);
  if (certificates.some((each) => each.account !== accountKey({ issuer, subject })))
    throw noAccessError(`another user named ${name} has valid certificates: quorate user remove ${name} revokes them`);
  const isUnlogged = claim?.owner === 'sign-in' && claim.account === undefined;
  await checkNameIsFree(store, await register.revocations(), name, isUnlogged && certificates.length > 0);
  // The store may lack a user after a restore.
  if (claim !== undefined && !isUnlogged) throw nameTakenError(name, `${name} is a user already`);
  return name;
}

/**
 * Saves an account, and gives its user the roles of their groups, besides those that they have requested. Safe to
 * repeat.
 * @param reason - for the history
 * @throws {@link WizardError} `not-invited` if the store lacks a role, or the name has another owner
 */
export function applyRoles(context: PortalContext, person: PortalUser, reason?: string): Promise<void> {
  const { access, accounts } = context;
  const { name } = person;
  const filter = { level: 'exact', users: [name] } as const;
  const decide = async (synchronizes: boolean) => {
    const site = await access.site(synchronizes);
    const facts = await readAccessFacts(site, { users: [name], roles: [] });
    const exists = existsAmong(facts.store.roles);
    const user = resolveUser(facts, name, exists);
    if (user.claim !== undefined && user.claim.owner !== 'sign-in')
      throw nameTakenError(name, `${name} is a user already`);
    if (!isAfterRemoval(user.removal, person.at)) throw signedOutError(`${name} was removed`);
    const events = groupRoleEvents(user, accountKey(person), person.roles.filter(exists), reason);
    const { target, records } = desiredAccess(facts, filter);
    const isDone = events.length === 0 && records.size === 0 && isDeepStrictEqual(target.users, facts.store.users);
    return { site, events, isDone, missing: person.roles.find((role) => !exists(role)) };
  };
  return access.exclusively(async () => {
    // Most calls change nothing, and then need not wait for the store's copy of the history.
    const first = await decide(false);
    const { site, events, isDone, missing } = first.isDone ? first : await decide(true);
    await accounts.keep(person);
    if (!isDone) {
      await site.record(events);
      // Rewrite the record first: one that was encrypted with an earlier key is unreadable, and would block the update.
      await accounts.publish(name);
      await syncAccess({ ...(await access.site(false)), authorOf: () => signInAuthor }, filter);
    }
    await accounts.publish(name);
    if (missing !== undefined) throw noAccessError(`the store lacks the role ${missing}: quorate access apply adds it`);
  });
}
