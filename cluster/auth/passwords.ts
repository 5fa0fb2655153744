import { ClusterError } from '../errors.ts';
import { type Cancellable, Semaphore } from '../operations/semaphore.ts';

// bcrypt runs on libuv's threads, which the log's fsyncs need as well: at cost 10, one comparison occupies a thread for
// 60 ms. So only a few run at a time, and the others wait in a queue. The library is loaded on first use, because most
// clusters have no passwords.
const bcrypt = () => import('bcrypt');

const maxRunning = 2;
/**
 * The queue holds 10,000 ordinary requests. It holds fewer large ones, because their senders are not authenticated yet.
 */
const minRequestBytes = 4096;
const maxPendingBytes = 10_000 * minRequestBytes;

/** The call that needs a password hashed or checked. It leaves the queue when its signal aborts. */
export interface PasswordRequest extends Cancellable {
  readonly requestBytes?: number;
}

/**
 * bcrypt ignores everything after this many bytes. Longer passwords are refused, so that two different passwords are
 * never treated as equal.
 */
const maxPasswordBytes = 72;

interface Account {
  readonly passwordHash: string;
  readonly noPassword: boolean;
}

/** Hashes and checks passwords outside of the event loop. */
export class PasswordHasher {
  readonly #cost: number;
  /** A valid hash that matches no password. Checking it takes as long as checking a real hash. */
  readonly #decoy: string;
  readonly #threads = new Semaphore(maxRunning);
  #pendingBytes = 0;

  constructor(cost = 10) {
    this.#cost = cost;
    this.#decoy = `$2b$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`;
  }

  /** @throws {@link ClusterError} `invalid-argument` above `maxPasswordBytes`; `too-many-requests`, `cancelled` */
  async hash(password: string, request: PasswordRequest = {}): Promise<string> {
    const bytes = Buffer.byteLength(password);
    if (bytes > maxPasswordBytes) {
      throw new ClusterError('invalid-argument', `the password has ${bytes} bytes; the limit is ${maxPasswordBytes}`);
    }
    return this.#inTurn(request, async () => (await bcrypt()).hash(password, this.#cost));
  }

  /**
   * Checks an account's password. It takes as long if the account does not exist or has no password, so that the
   * response time does not reveal which names exist.
   * @throws {@link ClusterError} `too-many-requests`, `cancelled`
   */
  async check(account: Account | undefined, password: string, request: PasswordRequest = {}): Promise<boolean> {
    const known = account !== undefined && !account.noPassword && account.passwordHash !== '';
    const matches = await this.#inTurn(request, async () =>
      (await bcrypt()).compare(password, known ? account.passwordHash : this.#decoy),
    );
    return known && matches;
  }

  async #inTurn<T>(request: PasswordRequest, work: () => Promise<T>): Promise<T> {
    if (this.#pendingBytes >= maxPendingBytes)
      throw new ClusterError('too-many-requests', 'too many passwords are waiting to be checked');
    const bytes = Math.max(minRequestBytes, request.requestBytes ?? 0);
    this.#pendingBytes += bytes;
    try {
      return await this.#threads.run(1, request, work);
    } finally {
      this.#pendingBytes -= bytes;
    }
  }
}
