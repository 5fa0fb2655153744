import { looksLikeHost } from '#pki';
import type { PortalFile } from '../../../artifacts/portal.ts';
import type { SignInSettings } from '../../../plan/plan.ts';
import { userNameRule } from '../../../plan/rules.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { quoteValue } from '../../../util/format.ts';
import { valueAt } from '../../../util/input.ts';
import { type Claims, claimAt, claimValues } from '../claims.ts';

/**
 * The path to which the provider redirects browsers. It is part of the redirect URI that is registered at the provider.
 */
export const callbackPath = '/sign-in/callback';

/**
 * The prefix of the OAuth `state` used by `quorate portal check`. The portal leaves those callbacks to that command.
 */
export const checkStatePrefix = 'check-';

/** What the provider says about a user who has signed in. */
export interface OidcAccount {
  readonly subject: string;
  /** Absent after a refresh with some providers (OpenID Connect Core 12.2). */
  readonly idToken?: Claims | undefined;
  /** Absent if the provider has no such endpoint, or the request failed. */
  readonly userInfo?: Claims | undefined;
  readonly userInfoFailure?: string | undefined;
  readonly refreshToken?: string | undefined;
  /**
   * Set if the user has to sign in again with an explicit consent. Some providers give a refresh token only after that
   * (OpenID Connect Core 11), and others refuse to ask for it.
   */
  readonly needsConsent?: boolean;
}

export const claimsOf = ({ idToken, userInfo }: OidcAccount): Claims => ({ ...idToken, ...userInfo });

/**
 * The error for an account that gets no access.
 * @param reason - The cause, for the log. The user is told only `what`.
 */
export const noAccessError = (
  reason: string,
  what = "your account can't get access here",
  hint = 'ask the cluster administrator to check the portal log for the reason',
): WizardError => new WizardError('not-invited', what, { reason, hint });

/**
 * The error for an SSO user whose certificate is not renewed.
 * @param reason - The cause, for the log.
 */
export const signedOutError = (reason: string): WizardError =>
  new WizardError('signed-out', 'your account no longer has access, or you have to sign in again', { reason });

/**
 * The user name of an account.
 * @throws {@link WizardError} `not-invited`
 */
export function userNameFromClaims(
  account: OidcAccount,
  { signIn, nameConstraints }: Pick<PortalFile, 'signIn' | 'nameConstraints'>,
): string {
  const { user = '', replace = {} } = signIn ?? {};
  const claims = claimsOf(account);
  const claim = claimAt(claims, user);
  if (typeof claim !== 'string')
    throw noAccessError(`the account has no claim ${user}; it has ${Object.keys(claims).join(', ')}`);
  // If the provider does not verify email addresses, a user could enter a colleague's.
  if (user === 'email' && signIn?.allowUnverifiedEmail !== true)
    checkVerified(claim, claims.email_verified, signIn?.assumeEmailVerified === true);
  const name = Object.entries(replace).reduce((text, [from, to]) => text.split(from).join(to), claim);
  const finding = userNameRule(name);
  if (finding !== undefined) throw noAccessError(`claim ${user}: ${finding.what}; portal.signIn.replace can change it`);
  if (nameConstraints === true && looksLikeHost(name))
    throw noAccessError(`${quoteValue(name)} looks like a host name, which pki.nameConstraints does not allow`);
  return name;
}

/**
 * Checks the claim `email_verified`. Some providers, such as Amazon Cognito, send it as a string.
 * @throws {@link WizardError} `not-invited`
 */
function checkVerified(address: string, claim: unknown, isAssumed: boolean): void {
  if (claim === true || claim === 'true') return;
  if (claim !== undefined)
    throw noAccessError(
      `${quoteValue(address)} is not verified; if users can't edit their addresses, set portal.signIn.allowUnverifiedEmail: true`,
    );
  const remedy = 'if it verifies all addresses, set portal.signIn.assumeEmailVerified: true';
  if (!isAssumed)
    throw noAccessError(`the provider sent no claim email_verified for ${quoteValue(address)}; ${remedy}`);
}

export interface GroupsClaim {
  readonly groups: readonly string[];
  /** Where the claim was found: `idToken` or `userInfo`. Undefined if neither has it. */
  readonly from: string | undefined;
}

/** Entra ID sends a reference instead of more than 200 groups (OpenID Connect Core 5.6.2). */
const hasOverage = (claims: Claims, path: string): boolean =>
  valueAt(claims, '_claim_names', path) !== undefined || (path === 'groups' && claims.hasgroups !== undefined);

/**
 * Reads a user's groups. Many providers omit the claim for a user without groups, so a missing claim means no groups.
 * If its source (the ID token or the userinfo) is missing too, the groups are unknown.
 * @param lastFrom - The source that had the groups at the last check.
 * @returns The groups, or why they are unknown.
 */
export function groupsFromClaims(
  account: OidcAccount,
  settings: SignInSettings,
  lastFrom?: string,
): GroupsClaim | { readonly unknown: string } {
  const { idToken, userInfo = {}, userInfoFailure } = account;
  const claims = claimsOf(account);
  const paths = [settings.groups].flat();
  const missing = paths.filter((path) => claimAt(claims, path) === undefined);
  if (missing.some((path) => hasOverage(claims, path)))
    return {
      unknown:
        'the account has too many groups for a token (group overage); assign groups to the application, or use app roles',
    };
  if (missing.length > 0 && userInfoFailure !== undefined && lastFrom !== 'idToken')
    return { unknown: `the userinfo endpoint failed: ${userInfoFailure}` };
  if (missing.length > 0 && idToken === undefined && lastFrom !== 'userInfo')
    return { unknown: 'the provider sent no ID token' };
  const groups = [...new Set(paths.flatMap((path) => claimValues(claimAt(claims, path))))];
  const present = paths.filter((path) => !missing.includes(path));
  if (present.length === 0) return { groups, from: undefined };
  return { groups, from: present.every((path) => claimAt(userInfo, path) !== undefined) ? 'userInfo' : 'idToken' };
}

const maxGroupsShown = 20;

/** Explains for the log why a user gets no role, as in `no roles for the groups of ann: "staff"`. */
export function explainMissingRoles(name: string, groups: readonly string[], settings: SignInSettings): string {
  if (settings.blocked?.includes(name)) return `${name} is in portal.signIn.blocked`;
  if (groups.length === 0)
    return `the claim ${settings.groups} of ${name} has no groups; it may need a scope in portal.signIn.scopes`;
  return `no roles for the groups of ${name}: ${groups
    .slice(0, maxGroupsShown)
    .map((group) => quoteValue(group))
    .join(', ')}`;
}
