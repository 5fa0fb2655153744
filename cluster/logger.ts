// Structured logs: one line per event, with etcd's field names where they exist.

import { messageOf } from './errors.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';
export type LogFields = Readonly<Record<string, unknown>>;

export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
}

const severity: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

const asText = (value: unknown): unknown =>
  typeof value === 'bigint'
    ? BigInt.asUintN(64, value).toString(16)
    : value instanceof Error
      ? messageOf(value)
      : value;

const asJson = (fields: LogFields): string => JSON.stringify(fields, (_, value) => asText(value));

/** Formats an event as a line. Ids are written in hexadecimal, errors as their message. */
type LineFormat = (level: LogLevel, time: Date, message: string, fields: LogFields) => string;

/** `{"level":"info","ts":"…","msg":"…",…}` */
export const formatJsonLine: LineFormat = (level, time, message, fields) =>
  asJson({ level, ts: time.toISOString(), msg: message, ...fields });

/** Time, level, message and fields, separated by tabs, like zap's console format. */
export const formatConsoleLine: LineFormat = (level, time, message, fields) => {
  const rest = Object.keys(fields).length === 0 ? [] : [asJson(fields)];
  // Escapes line breaks, so that input from outside cannot start a new line.
  return [time.toISOString(), level, JSON.stringify(message).slice(1, -1), ...rest].join('\t');
};

/** `write` receives whole lines. */
export function jsonLogger(
  write: (line: string) => void,
  level: LogLevel = 'info',
  now: () => Date = () => new Date(),
  format: LineFormat = formatJsonLine,
): Logger {
  const at =
    (own: LogLevel) =>
    (message: string, fields: LogFields = {}): void => {
      if (severity[own] >= severity[level]) write(`${format(own, now(), message, fields)}\n`);
    };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

interface Said {
  readonly until: number;
  suppressed: number;
}

const maxKeys = 1000;

/**
 * Logs messages that clients or peers can trigger at any rate. Each message is logged at most once per interval, with
 * the number of times that it was suppressed.
 */
export class RateLimitedLog {
  readonly #logger: Logger;
  readonly #intervalMs: number;
  readonly #now: () => number;
  readonly #said = new Map<string, Said>();

  constructor(logger: Logger, intervalMs = 10_000, now: () => number = () => performance.now()) {
    this.#logger = logger;
    this.#intervalMs = intervalMs;
    this.#now = now;
  }

  warn(message: string, fields: LogFields, key = keyOf(message, fields)): void {
    this.#say('warn', message, fields, key);
  }

  error(message: string, fields: LogFields, key = keyOf(message, fields)): void {
    this.#say('error', message, fields, key);
  }

  #say(level: 'warn' | 'error', message: string, fields: LogFields, key: string): void {
    const now = this.#now();
    const said = this.#said.get(key);
    if (said !== undefined && now < said.until) {
      said.suppressed++;
      return;
    }
    if (this.#said.size >= maxKeys) this.#said.clear();
    this.#said.set(key, { until: now + this.#intervalMs, suppressed: 0 });
    this.#logger[level](message, said?.suppressed ? { ...fields, suppressed: said.suppressed } : fields);
  }
}

const keyOf = (message: string, fields: LogFields): string => `${message} ${JSON.stringify(fields, bigintAsText)}`;
const bigintAsText = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value);
