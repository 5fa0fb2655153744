/** Starts a handler. Its promise never rejects. */
type Start = () => Promise<void>;

/**
 * Limits the running handlers of one connection's unary calls, and starts further ones in order of arrival. A handler
 * counts until it ends, even if the client has reset its stream (CVE-2023-44487).
 */
export class CallQueue {
  readonly #maxRunning: number;
  readonly #waiting = new Set<Start>();
  #running = 0;

  constructor(maxRunning: number) {
    this.#maxRunning = maxRunning;
  }

  get isFull(): boolean {
    return this.#running >= this.#maxRunning;
  }

  /** Starts the handler now, or when its turn comes. It is dropped if `stream` closes first. */
  run(stream: NodeJS.EventEmitter, start: Start): void {
    if (this.isFull) {
      this.#waiting.add(start);
      stream.on('close', () => this.#waiting.delete(start));
      return;
    }
    this.#running += 1;
    start().then(this.#startNext);
  }

  readonly #startNext = (): void => {
    const [start] = this.#waiting;
    if (start === undefined) {
      this.#running -= 1;
      return;
    }
    this.#waiting.delete(start);
    start().then(this.#startNext);
  };
}
