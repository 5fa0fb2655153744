import { ClusterError } from '../errors.ts';
import type { Index } from '../numbers.ts';
import type { Caller } from '../operations/action.ts';
import type { Auth } from './auth.ts';
import type { SignedTokenProvider } from './jwt-options.ts';
import type { PasswordHasher, PasswordRequest } from './passwords.ts';
import { type SimpleTokenStore, tokenIndex } from './tokens.ts';

export interface Credentials {
  /** From the metadata key `token`, or `authorization` without its scheme. */
  readonly token?: string | undefined;
  /**
   * The subject CN of a verified client certificate. Not set on connections shared by several clients, such as a
   * gateway's (CVE-2018-16886).
   */
  readonly commonName?: string | undefined;
}

interface AuthenticatorOptions {
  readonly auth: Auth;
  readonly tokens: SimpleTokenStore;
  /** If set, members issue JSON Web Tokens, and refuse simple tokens. */
  readonly jwt?: SignedTokenProvider | undefined;
  readonly passwords: PasswordHasher;
  /** Whether the certificate's CN is the user name (--client-cert-auth). */
  readonly clientCertAuth: boolean;
  readonly appliedIndex: () => Index;
  /** Resolves once everything committed before the call is applied here. */
  readonly linearize: (signal?: AbortSignal) => Promise<void>;
}

/** Identifies the user of a request. Permissions are checked later, when the request is applied. */
export class Authenticator {
  readonly #options: AuthenticatorOptions;

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
  }

  /**
   * Returns the caller, or undefined if auth is off or the request has no credentials. A token takes precedence over
   * the certificate.
   * @throws {@link ClusterError} `invalid-auth-token`; `auth-old-revision` for a JSON Web Token that was issued before
   *   the latest change of users and roles
   */
  async identify({ token, commonName }: Credentials, signal?: AbortSignal): Promise<Caller | undefined> {
    const { auth, clientCertAuth, jwt } = this.#options;
    if (!auth.enabled) return undefined;
    if (token !== undefined && jwt !== undefined) return this.#bearer(jwt, token, signal);
    if (token !== undefined) return this.#caller(await this.#holder(token, signal));
    return clientCertAuth && commonName ? this.#caller(commonName) : undefined;
  }

  /**
   * The user that the certificate names, even while auth is off. A watch that outlasts the enabling of auth needs this.
   */
  certified({ commonName }: Credentials): string | undefined {
    return this.#options.clientCertAuth && commonName ? commonName : undefined;
  }

  /**
   * Checks a password, and returns the caller for an `authenticate` action. If users or roles change before that action
   * is applied, it is refused with `auth-old-revision`, and the password must be checked again.
   * @throws {@link ClusterError} `auth-not-enabled`, `auth-failed`, `too-many-requests`, `cancelled`
   */
  async signIn(user: string, password: string, request?: PasswordRequest): Promise<Caller> {
    const { auth, passwords } = this.#options;
    if (!auth.enabled) throw new ClusterError('auth-not-enabled', 'auth is disabled');
    const caller = this.#caller(user);
    if (await passwords.check(auth.user(user), password, request)) return caller;
    throw new ClusterError('auth-failed', 'wrong user name or password', { user });
  }

  /**
   * Issues a JSON Web Token after the password was checked. Returns undefined with simple tokens, which go through the
   * log.
   */
  async sign(caller: Caller): Promise<string | undefined> {
    return this.#options.jwt?.sign(caller);
  }

  /**
   * Checks a JSON Web Token. If it was issued after a change of users that is not applied here yet, waits for the
   * change. A token from before a change is refused for all requests, because its user's password may have changed.
   */
  async #bearer(jwt: SignedTokenProvider, token: string, signal?: AbortSignal): Promise<Caller> {
    const { auth, linearize } = this.#options;
    const caller = await jwt.caller(token);
    if (caller !== undefined && caller.authRevision > auth.revision) await linearize(signal);
    if (caller === undefined || caller.authRevision > auth.revision) {
      throw new ClusterError('invalid-auth-token', 'the token is invalid or has expired');
    }
    if (caller.authRevision === auth.revision) return caller;
    const seen = caller.authRevision;
    const { revision } = auth;
    const message = `the token was issued at auth revision ${seen}, but users or roles have changed up to revision ${revision}`;
    throw new ClusterError('auth-old-revision', message, { seen, revision });
  }

  /** Finds the user of a simple token. If the sign-in that issued it is not applied here yet, waits for it. */
  async #holder(token: string, signal?: AbortSignal): Promise<string> {
    const { tokens, appliedIndex, linearize } = this.#options;
    const known = tokens.user(token);
    if (known !== undefined) return known;
    const madeAt = tokenIndex(token);
    if (madeAt !== undefined && madeAt > appliedIndex()) {
      await linearize(signal);
      const arrived = tokens.user(token);
      if (arrived !== undefined) return arrived;
    }
    throw new ClusterError('invalid-auth-token', 'the token is unknown or has expired');
  }

  #caller(user: string): Caller {
    return { user, authRevision: this.#options.auth.revision };
  }
}
