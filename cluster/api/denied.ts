// The latest rejected requests, for `quorate access denied`. They are kept in memory, with or without an audit log.

/** The keys of a rejected request, quoted as in the audit log. */
interface DeniedRange {
  readonly key: string;
  readonly end?: string | undefined;
}

interface Rejection {
  readonly time: string;
  readonly user?: string | undefined;
  readonly remote: string;
  readonly method: string;
  readonly what?: object | undefined;
  readonly reason?: string | undefined;
}

/** Identical rejected requests of one user. `time` and `remote` describe the latest of these requests. */
export interface DeniedRequest extends Omit<Rejection, 'what'> {
  readonly ranges: readonly DeniedRange[];
  readonly count: number;
}

const maxEntries = 256;
const maxRanges = 8;
const maxTextLength = 256;

function* rangesIn(fields: unknown): Generator<DeniedRange> {
  if (typeof fields !== 'object' || fields === null) return;
  const { key, rangeEnd } = fields as { key?: unknown; rangeEnd?: unknown };
  if (typeof key === 'string')
    yield { key, end: typeof rangeEnd === 'string' && rangeEnd !== '""' ? rangeEnd : undefined };
  for (const value of Object.values(fields)) yield* rangesIn(value);
}

export class DeniedRequests {
  /** In the order of their last occurrence. */
  readonly #entries = new Map<string, DeniedRequest>();

  add({ time, user: name, remote, method: path, what, reason }: Rejection): void {
    const distinct = new Map([...rangesIn(what)].map((range) => [`${range.key} ${range.end}`, range]));
    const ranges = [...distinct.values()].slice(0, maxRanges);
    const user = name?.slice(0, maxTextLength);
    const method = path.slice(0, maxTextLength);
    const id = JSON.stringify([user, method, ranges, reason]);
    const count = (this.#entries.get(id)?.count ?? 0) + 1;
    this.#entries.delete(id);
    this.#entries.set(id, { time, user, remote, method, ranges, reason, count });
    const [oldest = ''] = this.#entries.keys();
    if (this.#entries.size > maxEntries) this.#entries.delete(oldest);
  }

  list(): readonly DeniedRequest[] {
    return [...this.#entries.values()];
  }
}
