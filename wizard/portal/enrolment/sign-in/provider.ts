import * as oidc from 'openid-client';
import { WizardError } from '../../../errors.js';
import type { SignInSettings } from '../../../plan/plan.js';
import { type Account, noAccess } from './account.js';

// The company's sign-in: an OpenID Connect provider. Only a portal whose plan has `signIn` loads this file, with its library.

const timeoutSeconds = 10;
/** How much the clocks of portal and provider may differ. */
const skewSeconds = 30;

/** What the answer of the provider is compared with. */
export interface Checks {
  readonly pkceCodeVerifier: string;
  readonly expectedState: string;
  readonly expectedNonce: string;
}

/** A sign-in on another device, where the person types the code. */
export interface DeviceSignIn {
  readonly address: string;
  readonly code: string;
  readonly account: Promise<Account>;
}

interface ProviderOptions {
  readonly settings: SignInSettings;
  readonly secret: string | undefined;
  /** Where the provider sends the browser back to. */
  readonly callback: string;
}

export class Provider {
  readonly #options: ProviderOptions;
  #configuration: Promise<oidc.Configuration> | undefined;

  constructor(options: ProviderOptions) {
    this.#options = options;
  }

  /**
   * @param consent whether the person is asked, once more, to allow renewals
   * @returns the address at which the browser signs in
   */
  async start(consent: boolean): Promise<{ readonly address: string; readonly checks: Checks }> {
    const configuration = await this.#configured();
    const checks = {
      pkceCodeVerifier: oidc.randomPKCECodeVerifier(),
      expectedState: oidc.randomState(),
      expectedNonce: oidc.randomNonce(),
    };
    const address = oidc.buildAuthorizationUrl(configuration, {
      scope: this.#scopeOf(configuration),
      ...(consent ? { prompt: 'consent' } : {}),
      redirect_uri: this.#options.callback,
      state: checks.expectedState,
      nonce: checks.expectedNonce,
      code_challenge: await oidc.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
      code_challenge_method: 'S256',
    });
    return { address: address.href, checks };
  }

  /** @param search of the address to which the provider has sent the browser. @throws WizardError `not-invited`, `not-running` */
  async finish(search: string, checks: Checks): Promise<Account> {
    const configuration = await this.#configured();
    const address = new URL(search, this.#options.callback);
    return answered(async () =>
      this.#accountOf(configuration, await oidc.authorizationCodeGrant(configuration, address, checks)),
    );
  }

  /** @param signal ends the wait for the person */
  async startDevice(signal: AbortSignal): Promise<DeviceSignIn> {
    const configuration = await this.#configured();
    const scope = this.#scopeOf(configuration);
    const device = await answered(() => oidc.initiateDeviceAuthorization(configuration, { scope }));
    const account = answered(async () =>
      this.#accountOf(
        configuration,
        await oidc.pollDeviceAuthorizationGrant(configuration, device, undefined, { signal }),
      ),
    );
    return { address: device.verification_uri, code: device.user_code, account };
  }

  /**
   * Asks again about an account.
   * @param keep records the next refresh token, because the old one may be good once
   * @returns undefined if the provider does not know the account any more, has disabled it, or has ended the sign-in
   * @throws WizardError `not-running`
   */
  async refresh(
    subject: string,
    refreshToken: string,
    keep: (next: string) => Promise<void>,
  ): Promise<Account | undefined> {
    const configuration = await this.#configured();
    const tokens = await oidc.refreshTokenGrant(configuration, refreshToken).catch((error: unknown) => {
      if (error instanceof oidc.ResponseBodyError && error.error === 'invalid_grant') return undefined;
      throw failed(error);
    });
    if (tokens === undefined) return undefined;
    const next = tokens.refresh_token ?? refreshToken;
    if (next !== refreshToken) await keep(next);
    const account = await this.#accountOf(configuration, tokens, subject).catch((error: unknown) => {
      // Disabled, although the token is still good.
      if (error instanceof oidc.WWWAuthenticateChallengeError) return { subject, claims: {}, needsConsent: false };
      throw failed(error);
    });
    return { ...account, refreshToken: next };
  }

  #configured(): Promise<oidc.Configuration> {
    const { issuer, clientId } = this.#options.settings;
    const { secret } = this.#options;
    const authentication = secret === undefined ? oidc.None() : oidc.ClientSecretBasic(secret);
    this.#configuration ??= answered(() =>
      oidc.discovery(new URL(issuer), clientId, { [oidc.clockTolerance]: skewSeconds }, authentication, {
        timeout: timeoutSeconds,
      }),
    ).catch((error: unknown) => {
      this.#configuration = undefined;
      throw error;
    });
    return this.#configuration;
  }

  /** What the provider knows of: names, groups, and a refresh token. */
  #scopeOf(configuration: oidc.Configuration): string {
    const usual = ['openid', 'profile', 'email', 'offline_access'];
    const { scopes_supported: known = usual } = configuration.serverMetadata();
    const { groups } = this.#options.settings;
    return [...usual, groups].filter((each) => each === 'openid' || known.includes(each)).join(' ');
  }

  /** Some providers put the groups into the ID token, others only into what they say about the user. */
  async #accountOf(
    configuration: oidc.Configuration,
    tokens: oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers,
    known?: string,
  ): Promise<Account> {
    const claims = tokens.claims();
    const subject = known ?? claims?.sub;
    if (subject === undefined || (claims ?? { sub: subject }).sub !== subject)
      throw noAccess('the provider did not say who signed in');
    const more =
      configuration.serverMetadata().userinfo_endpoint === undefined
        ? {}
        : await oidc.fetchUserInfo(configuration, tokens.access_token, subject);
    const { refresh_token: refreshToken } = tokens;
    const needsConsent = refreshToken === undefined && this.#scopeOf(configuration).includes('offline_access');
    return { subject, claims: { ...claims, ...more }, refreshToken, needsConsent };
  }
}

/** Turns what the library throws during a sign-in into an error for the person, with the reason for the log. */
async function answered<Result>(work: () => Promise<Result>): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof WizardError) throw error;
    if (isOfAnswer(error)) throw noAccess(reasonOf(error), 'you are not signed in', 'sign in again');
    throw failed(error);
  }
}

/** Whether an answer arrived that does not sign in: a refusal, a wrong state, a nonce of another sign-in. */
const isOfAnswer = (error: unknown): boolean =>
  error instanceof oidc.ResponseBodyError ||
  error instanceof oidc.AuthorizationResponseError ||
  error instanceof oidc.WWWAuthenticateChallengeError ||
  (error instanceof oidc.ClientError &&
    ['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED'].includes(error.code ?? ''));

const failed = (error: unknown): WizardError => {
  const what = "the company's sign-in does not answer as it should";
  return new WizardError('not-running', what, { reason: reasonOf(error), hint: 'try again in a moment' });
};

const reasonMax = 300;

function reasonOf(error: unknown): string {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError)
    return `the provider says ${error.error}: ${error.error_description ?? ''}`.slice(0, reasonMax);
  const { message, cause } = error instanceof Error ? error : new Error(String(error));
  return `${message}${cause instanceof Error ? `: ${cause.message}` : ''}`.slice(0, reasonMax);
}
