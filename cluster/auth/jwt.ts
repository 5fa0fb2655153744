import { hash } from 'node:crypto';
import { jwtVerify, SignJWT } from 'jose';
import { ClusterError } from '../errors.ts';
import { authRevision } from '../numbers.ts';
import type { Caller } from '../operations/action.ts';
import { type JwtKeys, type JwtOptions, readJwtKeys, type SignedTokenProvider } from './jwt-options.ts';

// Import this file only when JSON Web Tokens are configured: loading jose takes a tenth of a member's start time.

const maxVerified = 4096;

interface Verified {
  readonly caller: Caller;
  readonly expiresMs: number;
}

/**
 * JSON Web Tokens as issued by etcd: claims `username`, `revision` and `exp`, one signing algorithm, no stored state.
 * They cannot be revoked individually, but each contains the auth revision and is refused after the next change of
 * users or roles.
 */
export class JwtTokens implements SignedTokenProvider {
  readonly #options: JwtOptions;
  readonly #keys: JwtKeys;
  /** The wall clock, in milliseconds since the Unix epoch. Other members check the expiry times that it yields. */
  readonly #now: () => number;
  /** Verified tokens by digest. A valid signature stays valid until the token expires. */
  readonly #verified = new Map<string, Verified>();

  /** @throws {@link ClusterError} `flag-refused` that lists all problems with the keys */
  static async open(options: JwtOptions, now: () => number): Promise<JwtTokens> {
    return new JwtTokens(options, await readJwtKeys(options), now);
  }

  private constructor(options: JwtOptions, keys: JwtKeys, now: () => number) {
    this.#options = options;
    this.#keys = keys;
    this.#now = now;
  }

  async sign({ user, authRevision: revision }: Caller): Promise<string> {
    const { method, ttlMs } = this.#options;
    const { signing } = this.#keys;
    if (signing === undefined) {
      throw new ClusterError('token-verify-only', 'this member only verifies tokens: --auth-token has no priv-key');
    }
    return new SignJWT({ username: user, revision })
      .setProtectedHeader({ alg: method, typ: 'JWT' })
      .setExpirationTime(Math.floor((this.#now() + ttlMs) / 1000))
      .sign(signing);
  }

  async caller(token: string): Promise<Caller | undefined> {
    const key = hash('sha256', token, 'base64');
    const verified = this.#verified.get(key) ?? (await this.#verify(token));
    if (verified === undefined || verified.expiresMs <= this.#now()) {
      this.#verified.delete(key);
      return undefined;
    }
    this.#remember(key, verified);
    return verified.caller;
  }

  /** Verifies with the configured algorithm and key, whatever the token's header says. */
  async #verify(token: string): Promise<Verified | undefined> {
    try {
      const { payload } = await jwtVerify(token, this.#keys.verifying, {
        algorithms: [this.#options.method],
        currentDate: new Date(this.#now()),
        requiredClaims: ['exp'],
      });
      const { username, revision, exp } = payload;
      if (typeof username !== 'string' || username === '' || !isRevision(revision)) return undefined;
      return { caller: { user: username, authRevision: authRevision(revision) }, expiresMs: Number(exp) * 1000 };
    } catch {
      return undefined;
    }
  }

  #remember(key: string, verified: Verified): void {
    const oldest = this.#verified.keys().next();
    if (this.#verified.size >= maxVerified && !oldest.done) this.#verified.delete(oldest.value);
    this.#verified.set(key, verified);
  }
}

const isRevision = (claim: unknown): claim is number => Number.isSafeInteger(claim) && Number(claim) >= 1;
