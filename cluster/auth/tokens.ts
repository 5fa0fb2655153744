import { hash, randomInt } from 'node:crypto';

// etcd's simple tokens: sixteen random letters, a dot, and the index of the log entry that issued them. Members keep
// them in memory only, so clients sign in again after a member restarts.

const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const lettersMin = 16;
const maxTokenBytes = 64;

/** Generates the random part of a token, which has 91 bits, before the sign-in is proposed. */
export const randomTokenPrefix = (): string =>
  Array.from({ length: lettersMin }, () => letters[randomInt(letters.length)]).join('');

/** Completes a token once the index of its log entry is known. */
export const formatSimpleToken = (drawn: string, entryIndex: number): string => `${drawn}.${entryIndex}`;

/** The log index in a simple token. Undefined for any other text. */
export function tokenIndex(token: string): number | undefined {
  const match = /^[a-zA-Z]{16}\.([1-9]\d{0,15})$/.exec(token);
  return match === null ? undefined : Number(match[1]);
}

interface TokenOptions {
  /** The member's monotonic clock, in milliseconds. */
  readonly now: () => number;
  /** How long a token stays valid after its last use. Default 300 s, as in etcd. */
  readonly ttlMs?: number;
  /** Above this number, the least recently used token is removed. */
  readonly maxTokens?: number;
}

interface Holder {
  readonly user: string;
  expiresAt: number;
}

export class SimpleTokenStore {
  /**
   * The tokens' users, keyed by digest, so that the time of a lookup reveals nothing about tokens. Sorted by last use,
   * and therefore by expiry.
   */
  readonly #holders = new Map<string, Holder>();
  readonly #now: () => number;
  readonly #ttlMs: number;
  readonly #maxTokens: number;

  constructor({ now, ttlMs = 300_000, maxTokens = 65_536 }: TokenOptions) {
    this.#now = now;
    this.#ttlMs = ttlMs;
    this.#maxTokens = maxTokens;
  }

  get size(): number {
    return this.#holders.size;
  }

  assign(token: string, user: string): void {
    this.sweep();
    const oldest = this.#holders.keys().next();
    if (this.#holders.size >= this.#maxTokens && !oldest.done) this.#holders.delete(oldest.value);
    this.#renew(digest(token), { user, expiresAt: 0 });
  }

  /** The token's user; undefined when it is unknown or has expired. Restarts the token's time to live. */
  user(token: string): string | undefined {
    if (token.length > maxTokenBytes) return undefined;
    const key = digest(token);
    const holder = this.#holders.get(key);
    if (holder === undefined || holder.expiresAt <= this.#now()) return undefined;
    this.#renew(key, holder);
    return holder.user;
  }

  dropUser(user: string): void {
    for (const [key, holder] of this.#holders) if (holder.user === user) this.#holders.delete(key);
  }

  dropAll(): void {
    this.#holders.clear();
  }

  /** Removes expired tokens. Called with every new token, so no timer is needed. */
  sweep(): void {
    const now = this.#now();
    for (const [key, holder] of this.#holders) {
      if (holder.expiresAt > now) return;
      this.#holders.delete(key);
    }
  }

  #renew(key: string, holder: Holder): void {
    holder.expiresAt = this.#now() + this.#ttlMs;
    this.#holders.delete(key);
    this.#holders.set(key, holder);
  }
}

const digest = (token: string): string => hash('sha256', token, 'base64');
