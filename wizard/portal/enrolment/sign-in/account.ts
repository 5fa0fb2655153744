import { looksLikeHost } from '#pki';
import type { PortalFile } from '../../../artifacts/portal.js';
import { WizardError } from '../../../errors.js';
import type { SignInSettings } from '../../../plan/plan.js';
import { userNameRule } from '../../../plan/rules.js';
import { quoted } from '../../../shown.js';

/** Where the provider sends browsers back to: a part of the portal's address that is registered there. */
export const callbackPath = '/sign-in/callback';

/** What the provider says about somebody who has signed in. */
export interface Account {
  readonly subject: string;
  readonly claims: Readonly<Record<string, unknown>>;
  readonly refreshToken: string | undefined;
  /** Some providers give a refresh token only after an explicit consent (OpenID Connect Core 11). Others refuse to ask for it. */
  readonly needsConsent: boolean;
}

/** Why somebody with a company's account gets no access. @param reason for the log; they are told `what` only */
export const noAccess = (
  reason: string,
  what = "your account can't get access here",
  hint = 'ask the administrator of the cluster, who finds the reason in the log of the portal',
): WizardError => new WizardError('not-invited', what, { reason, hint });

/** Why a certificate is not renewed. @param reason for the log */
export const signedOut = (reason: string): WizardError => {
  const what = "the company's account gives no access any more, or you have to sign in again";
  return new WizardError('signed-out', what, { reason });
};

/** The user name of an account. @throws WizardError `not-invited` */
export function nameOf({ claims }: Account, { signIn, nameConstraints }: PortalFile): string {
  const { user = '', assumeEmailVerified = false } = signIn ?? {};
  const name = claims[user];
  if (typeof name !== 'string') throw noAccess(`the account has no claim ${user}`);
  // Somebody could enter the address of a colleague, where the provider does not check it.
  if (user === 'email') checkVerified(name, claims.email_verified, assumeEmailVerified);
  const finding = userNameRule(name);
  if (finding !== undefined) throw noAccess(`claim ${user}: ${finding.what}`);
  if (nameConstraints === true && looksLikeHost(name))
    throw noAccess(`${quoted(name)} looks like a host name, which pki.nameConstraints does not allow`);
  return name;
}

/** Some providers, such as Amazon Cognito, send the claim as a string. @throws WizardError `not-invited` */
function checkVerified(address: string, claim: unknown, isAssumed: boolean): void {
  if (claim === true || claim === 'true') return;
  if (claim !== undefined) throw noAccess(`${quoted(address)} is not verified`);
  const remedy = 'if it verifies all addresses, set portal.signIn.assumeEmailVerified: true';
  if (!isAssumed) throw noAccess(`the provider sent no claim email_verified for ${quoted(address)}; ${remedy}`);
}

export const groupsOf = ({ claims }: Account, { groups }: SignInSettings): readonly string[] =>
  [claims[groups] ?? []].flat().map(String);

const groupsShown = 20;

/** For the log: `no roles for the groups of ann: "staff"` */
export function withoutRoles(name: string, account: Account, settings: SignInSettings): string {
  const groups = groupsOf(account, settings);
  if (groups.length === 0) return `the claim ${settings.groups} of ${name} has no groups`;
  return `no roles for the groups of ${name}: ${groups
    .slice(0, groupsShown)
    .map((group) => quoted(group))
    .join(', ')}`;
}
