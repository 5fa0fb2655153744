// An OpenID Connect provider. Only a portal whose plan has `signIn` loads this file, with its library.

import * as oidc from 'openid-client';
import type { SignInSettings } from '../../../plan/plan.ts';
import { providerFetch } from '../provider-fetch.ts';
import { noAccessError, type OidcAccount } from './account.ts';
import { describeProviderError, isTokenRejected, providerFailedError, withUserErrors } from './provider-errors.ts';

const timeoutSeconds = 10;
/** How much the clocks of portal and provider may differ. */
const skewSeconds = 30;

/** What the provider's response is compared with. */
export interface AuthorizationChecks {
  readonly pkceCodeVerifier: string;
  readonly expectedState: string;
  readonly expectedNonce: string;
}

/** A sign-in on another device, where the user types the code. */
export interface DeviceSignIn {
  readonly address: string;
  readonly code: string;
  readonly account: Promise<OidcAccount>;
}

interface ProviderOptions {
  readonly settings: SignInSettings;
  readonly secret: string | undefined;
  /** The content of `caFile`. */
  readonly ca: string | undefined;
  /** Where the provider sends the browser back to. */
  readonly callback: string;
}

/**
 * HTTP basic authentication that leaves `-._~` unencoded, unlike the library's. GitLab and Glewlwyd do not decode the
 * header, although RFC 6749 2.3.1 requires it.
 */
const basicAuthentication =
  (secret: string): oidc.ClientAuth =>
  (_server, { client_id: id }, _body, headers) => {
    const credentials = `${encodeURIComponent(id)}:${encodeURIComponent(secret)}`;
    headers.set('authorization', `Basic ${Buffer.from(credentials).toString('base64')}`);
  };

async function pkce() {
  const verifier = oidc.randomPKCECodeVerifier();
  return {
    verifier,
    challenge: { code_challenge: await oidc.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' },
  };
}

/** Methods throw WizardError `not-invited` if the provider refuses, and `not-running` if it fails. */
export class OidcProvider {
  readonly #options: ProviderOptions;
  #configuration: Promise<oidc.Configuration> | undefined;

  constructor(options: ProviderOptions) {
    this.#options = options;
  }

  /**
   * Reads the provider's metadata.
   * @returns the scopes that are requested, and whether its device flow is used
   */
  async discover(): Promise<{ readonly scope: string; readonly hasDeviceFlow: boolean }> {
    const configuration = await this.#configured();
    // Entra ID allows the device flow only for clients without a secret, and says so only after the user has signed in.
    const hasDeviceFlow =
      this.#options.secret === undefined && configuration.serverMetadata().device_authorization_endpoint !== undefined;
    return { scope: this.#scopeOf(configuration), hasDeviceFlow };
  }

  /**
   * @param consent - whether the user is asked, once more, to allow renewals
   * @returns the address at which the browser signs in
   */
  async start(
    consent: boolean,
    statePrefix = '',
  ): Promise<{ readonly address: string; readonly checks: AuthorizationChecks }> {
    const configuration = await this.#configured();
    const { verifier, challenge } = await pkce();
    const checks = {
      pkceCodeVerifier: verifier,
      expectedState: statePrefix + oidc.randomState(),
      expectedNonce: oidc.randomNonce(),
    };
    const address = oidc.buildAuthorizationUrl(configuration, {
      ...this.#options.settings.parameters,
      ...(consent ? { prompt: 'consent' } : {}),
      ...challenge,
      scope: this.#scopeOf(configuration),
      redirect_uri: this.#options.callback,
      state: checks.expectedState,
      nonce: checks.expectedNonce,
    });
    return { address: address.href, checks };
  }

  /** @param search - The query string of the address to which the provider has redirected the browser. */
  async finish(search: string, checks: AuthorizationChecks): Promise<OidcAccount> {
    const configuration = await this.#configured();
    const address = new URL(search, this.#options.callback);
    return withUserErrors(async () =>
      this.#accountOf(configuration, await oidc.authorizationCodeGrant(configuration, address, checks)),
    );
  }

  /** @param signal - ends the wait for the user */
  async startDevice(signal: AbortSignal): Promise<DeviceSignIn> {
    const configuration = await this.#configured();
    // Keycloak can require PKCE here too.
    const { verifier, challenge } = configuration.serverMetadata().supportsPKCE()
      ? await pkce()
      : { verifier: undefined, challenge: {} };
    const scope = this.#scopeOf(configuration);
    const device = await withUserErrors(() => oidc.initiateDeviceAuthorization(configuration, { ...challenge, scope }));
    const account = withUserErrors(async () => {
      const parameters = verifier === undefined ? {} : { code_verifier: verifier };
      return this.#accountOf(
        configuration,
        await oidc.pollDeviceAuthorizationGrant(configuration, device, parameters, { signal }),
      );
    });
    return { address: device.verification_uri, code: device.user_code, account };
  }

  /**
   * Refreshes an account's claims.
   * @param keep - records the next refresh token, because the old one may work only once
   * @returns undefined if the provider does not know the account any more, has disabled it, or has ended the sign-in
   */
  async refresh(
    subject: string,
    refreshToken: string,
    keep: (next: string) => Promise<void>,
  ): Promise<OidcAccount | undefined> {
    const configuration = await this.#configured();
    const tokens = await oidc.refreshTokenGrant(configuration, refreshToken).catch(async (error: unknown) => {
      if (await isTokenRejected(error)) return undefined;
      throw await providerFailedError(error);
    });
    if (tokens === undefined) return undefined;
    const next = tokens.refresh_token ?? refreshToken;
    if (next !== refreshToken) await keep(next);
    return { ...(await this.#accountOf(configuration, tokens, subject)), refreshToken: next };
  }

  #configured(): Promise<oidc.Configuration> {
    const { settings, secret, ca } = this.#options;
    const { issuer, clientId, clientAuth, proxy } = settings;
    const withSecret = clientAuth === 'post' ? oidc.ClientSecretPost : basicAuthentication;
    const options = { timeout: timeoutSeconds, [oidc.customFetch]: providerFetch(ca, proxy) };
    this.#configuration ??= oidc
      .discovery(
        new URL(issuer),
        clientId,
        { [oidc.clockTolerance]: skewSeconds },
        secret === undefined ? oidc.None() : withSecret(secret),
        options,
      )
      .catch(async (error: unknown) => {
        this.#configuration = undefined;
        throw await providerFailedError(error);
      });
    return this.#configuration;
  }

  /** The plan's scopes, or else those that the provider supports for names, groups and refresh tokens. */
  #scopeOf(configuration: oidc.Configuration): string {
    const { scopes, groups } = this.#options.settings;
    const usual = ['profile', 'email', 'offline_access'];
    const { scopes_supported: known = usual } = configuration.serverMetadata();
    return [
      ...new Set(['openid', ...(scopes ?? [...usual, groups].flat().filter((each) => known.includes(each)))]),
    ].join(' ');
  }

  /**
   * Collects an account's claims from both the ID token and the userinfo, because providers differ in which has the
   * groups.
   */
  async #accountOf(
    configuration: oidc.Configuration,
    tokens: oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers,
    known?: string,
  ): Promise<OidcAccount> {
    const idToken = tokens.claims();
    const subject = known ?? idToken?.sub;
    if (subject === undefined || (idToken?.sub ?? subject) !== subject)
      throw noAccessError('the provider did not say who signed in');
    const { refresh_token: refreshToken } = tokens;
    const needsConsent = refreshToken === undefined && this.#scopeOf(configuration).includes('offline_access');
    const account = { subject, idToken, refreshToken, needsConsent };
    if (configuration.serverMetadata().userinfo_endpoint === undefined) return account;
    return oidc.fetchUserInfo(configuration, tokens.access_token, subject).then(
      (userInfo) => ({ ...account, userInfo }),
      async (error: unknown) => ({ ...account, userInfoFailure: await describeProviderError(error) }),
    );
  }
}
