// Distinguishes a provider's rejection of a user from a provider failure or a misconfiguration.

import * as oidc from 'openid-client';
import { WizardError } from '../../../util/errors/errors.ts';
import { valueAt } from '../../../util/input.ts';
import { noAccessError } from './account.ts';

const maxReasonLength = 300;

/** The error of a response in the format of RFC 6749 5.2. */
async function oauthErrorOf(error: unknown): Promise<{ code: string; description: string } | undefined> {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError)
    return { code: error.error, description: error.error_description ?? '' };
  if (!(error instanceof oidc.WWWAuthenticateChallengeError)) return undefined;
  const body: unknown = await error.response
    .clone()
    .json()
    .catch(() => error.cause[0]?.parameters);
  return {
    code: String(valueAt(body, 'error') ?? error.status),
    description: String(valueAt(body, 'error_description') ?? ''),
  };
}

const responseOf = (error: unknown): Response | undefined =>
  error instanceof Error && error.cause instanceof Response ? error.cause : undefined;

const remedies: Readonly<Record<string, string>> = {
  invalid_client: 'check portal.signIn.clientId, secretFile and clientAuth',
  invalid_scope: 'list the scopes that it accepts in portal.signIn.scopes',
};

export async function describeProviderError(error: unknown): Promise<string> {
  const oauth = await oauthErrorOf(error);
  if (oauth !== undefined) {
    const remedy = Object.hasOwn(remedies, oauth.code) ? `; ${remedies[oauth.code]}` : '';
    return `the provider says ${oauth.code}: ${oauth.description}`.slice(0, maxReasonLength) + remedy;
  }
  const { message, cause } = error instanceof Error ? error : new Error(String(error));
  if (valueAt(cause, 'attribute') === 'issuer')
    return `the provider reports the issuer ${valueAt(cause, 'body', 'issuer')}, and portal.signIn.issuer is ${valueAt(cause, 'expected')}`.slice(
      0,
      maxReasonLength,
    );
  const response = responseOf(error);
  if (response !== undefined) return `the provider answered with the HTTP status ${response.status}: ${message}`;
  return `${message}${cause instanceof Error ? `: ${cause.message}` : ''}`.slice(0, maxReasonLength);
}

/** The error codes for an expired or revoked refresh token. Dex returns `invalid_request`. */
const refusals = [
  'invalid_grant',
  'invalid_request',
  'invalid_token',
  'access_denied',
  'login_required',
  'interaction_required',
];

/**
 * Whether the provider has rejected a refresh token. An error page of a proxy, or a wrong client secret, does not
 * count.
 */
export async function isTokenRejected(error: unknown): Promise<boolean> {
  const oauth = await oauthErrorOf(error);
  // Keycloak sends 403 with this code, "HTTPS required", to every request if its proxy's headers are wrong.
  if (oauth?.code === 'invalid_request' && valueAt(error, 'status') === 403) return false;
  if (oauth !== undefined) return refusals.includes(oauth.code);
  // Glewlwyd sends this status without a body.
  const response = responseOf(error);
  return response?.status === 400 && response.body === null;
}

export const providerFailedError = async (error: unknown): Promise<WizardError> =>
  new WizardError('not-running', 'the sign-in provider is unavailable or sent an invalid response', {
    reason: await describeProviderError(error),
    hint: 'try again in a moment',
  });

/** Whether the provider's response was a failed sign-in: a denial, a wrong state, or a wrong nonce. */
const isRefusal = (error: unknown): boolean =>
  error instanceof oidc.ClientError &&
  ['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED'].includes(error.code ?? '');

/** Errors that signing in again can't help with. */
const misconfigurations = [
  'invalid_client',
  'unauthorized_client',
  'invalid_scope',
  'invalid_request',
  'unsupported_grant_type',
];

/** Turns what the library throws during a sign-in into an error for the user, with the reason for the log. */
export async function withUserErrors<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof WizardError) throw error;
    const oauth = await oauthErrorOf(error);
    if (misconfigurations.includes(oauth?.code ?? ''))
      throw noAccessError(await describeProviderError(error), 'single sign-on is not set up correctly');
    if (oauth !== undefined || isRefusal(error))
      throw noAccessError(await describeProviderError(error), 'you are not signed in', 'sign in again');
    throw await providerFailedError(error);
  }
}
