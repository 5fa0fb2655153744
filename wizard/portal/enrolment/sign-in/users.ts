// SSO users in the store: which account owns which name, and their roles.

import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '#cluster';
import type { NewAccessEvent } from '../../../access/history/events.js';
import { approvedUsers } from '../../../access/history/grants.js';
import { reconcileRoles } from '../../../access/reconcile.js';
import { rootUserAndRole, type SignInSettings } from '../../../plan/plan.js';
import type { PortalContext } from '../../context.js';
import { checkNameIsFree, nameTakenError } from '../../records/names.js';
import {
  accountKey,
  findPortalUser,
  isSameIssuer,
  listPortalUsers,
  type PortalUser,
  savePortalUser,
} from '../../records/people.js';
import { storeCallOptions } from '../../records/sealed.js';
import { noAccessError, type OidcAccount, userNameFromClaims } from './account.js';

/**
 * The user of an account. Only issuer and subject are stable (OpenID Connect Core 5.7), so a known account keeps its name.
 * @throws WizardError `not-invited` if the name of a new one is not valid, or belongs to another user
 */
export async function resolveAccountUser(
  context: PortalContext,
  settings: SignInSettings,
  account: OidcAccount,
): Promise<string> {
  const { files, register, history } = context;
  const { store } = await context.connection();
  const { issuer, formerIssuers = [] } = settings;
  const { subject } = account;
  const people = await listPortalUsers(store);
  const known = people.find((each) => isSameIssuer(each.issuer, issuer) && each.subject === subject);
  if (known !== undefined) return known.name;
  const name = userNameFromClaims(account, files.settings);
  const other = people.find((each) => each.name === name);
  if (other !== undefined) {
    if (formerIssuers.some((former) => isSameIssuer(former, other.issuer) && !isSameIssuer(former, issuer)))
      return name;
    throw noAccessError(`${name} belongs to another account: quorate user remove ${name} frees the name`);
  }
  if (files.settings.jobs?.some(({ user }) => user === name) || approvedUsers(history.events).has(name))
    throw nameTakenError(name, `${name} is a user already`);
  // A restore or a key deletion may have removed a former user's record. Their certificates would authenticate as the
  // new user.
  const certificates = await register.validOf(name);
  if (certificates.some((each) => each.account !== accountKey({ issuer, subject })))
    throw noAccessError(`another user named ${name} has valid certificates: quorate user remove ${name} revokes them`);
  const sources = history.openGrants.filter(({ user }) => user === name).map(({ source }) => source);
  await checkNameIsFree(
    store,
    name,
    certificates.length > 0 && sources.includes('sign-in') && !sources.includes('plan'),
  );
  return name;
}

/**
 * Saves a portal user's record, and gives the user in the store exactly their roles. Safe to repeat.
 * @param reason for the history
 */
export async function applyRoles(context: PortalContext, person: PortalUser, reason?: string): Promise<void> {
  const { store } = await context.connection();
  const { name: user, roles } = person;
  // Save the record first, so that the user is not mistaken for a plan user if the rest fails.
  if (!isDeepStrictEqual(await findPortalUser(store, user), JSON.parse(JSON.stringify(person))))
    await savePortalUser(store, person);
  const { auth } = store.client;
  await reconcileRoles(auth, user, () => roles, { create: true }).catch(async (error: unknown) => {
    if (!(error instanceof ClusterError) || error.code !== 'role-not-found') throw error;
    const existing = [rootUserAndRole, ...(await auth.roleList(storeCallOptions))];
    throw noAccessError(
      `the store lacks the role ${roles.find((role) => !existing.includes(role))}: quorate access apply adds it`,
    );
  });
  const recorded = context.history.openGrants.filter((grant) => grant.user === user).map(({ role }) => role);
  const event = (kind: 'granted' | 'revoked', role: string): NewAccessEvent => ({
    kind,
    user,
    role,
    by: 'single sign-on',
    source: 'sign-in',
    reason,
  });
  const events = [
    ...recorded.filter((role) => !roles.includes(role)).map((role) => event('revoked', role)),
    ...roles.filter((role) => !recorded.includes(role)).map((role) => event('granted', role)),
  ];
  await context.history.record(events, context.now());
}
