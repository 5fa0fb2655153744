import { ClusterError } from '../errors.js';

// bcrypt runs on libuv's threads, which the log's fsyncs need as well: at cost 10, one comparison occupies a thread for
// 60 ms. So only a few run at a time, and too many sign-ins are refused. Loaded on first use, because most clusters
// have no passwords.
const bcrypt = () => import('bcrypt');

const runningMax = 2;
const waitingMax = 100;

/**
 * bcrypt ignores all further bytes. Longer passwords are refused, so that two different ones are never treated as
 * equal.
 */
const passwordBytesMax = 72;

interface Account {
  readonly passwordHash: string;
  readonly noPassword: boolean;
}

/** Hashes and checks passwords outside of the event loop. */
export class PasswordHasher {
  readonly #cost: number;
  /** A valid hash of the same cost that matches no password. */
  readonly #decoy: string;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(cost = 10) {
    this.#cost = cost;
    this.#decoy = `$2b$${String(cost).padStart(2, '0')}$${'.'.repeat(53)}`;
  }

  /** Rejects with ClusterError: invalid-argument (longer than `passwordBytesMax`), too-many-requests. */
  async hash(password: string): Promise<string> {
    const bytes = Buffer.byteLength(password);
    if (bytes > passwordBytesMax) {
      throw new ClusterError('invalid-argument', `the password has ${bytes} bytes; the limit is ${passwordBytesMax}`);
    }
    return this.#inTurn(async () => (await bcrypt()).hash(password, this.#cost));
  }

  /**
   * Checks an account's password. Takes the same time when the account does not exist or has no password, so that the
   * time does not reveal which names exist. Rejects with ClusterError: too-many-requests.
   */
  async check(account: Account | undefined, password: string): Promise<boolean> {
    const known = account !== undefined && !account.noPassword && account.passwordHash !== '';
    const matches = await this.#inTurn(async () =>
      (await bcrypt()).compare(password, known ? account.passwordHash : this.#decoy),
    );
    return known && matches;
  }

  async #inTurn<T>(work: () => Promise<T>): Promise<T> {
    if (this.#running >= runningMax) await this.#turn();
    else this.#running += 1;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running -= 1;
      else next();
    }
  }

  /** Resolves when a running check has finished. */
  #turn(): Promise<void> {
    if (this.#waiting.length >= waitingMax) {
      throw new ClusterError('too-many-requests', `${waitingMax} passwords are waiting to be checked`);
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
