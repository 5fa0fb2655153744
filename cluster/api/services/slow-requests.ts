import { type Logger, RateLimitedLog } from '../../logger.ts';
import { describeOperation } from '../../operations/describe.ts';
import type { etcdserverpb } from '../../wire/generated/messages.js';
import { rangeFromProto, txnFromProto } from '../../wire/requests.ts';
import { auditedFields } from '../audit.ts';

export interface SlowRequestThresholds {
  /** --warning-apply-duration: for reads, from the call to the response. Writes are measured when they are applied. */
  readonly readMs: number;
  /** --warning-unary-request-duration: for calls with a single response. */
  readonly requestMs: number;
}

export const defaultSlowThresholds: SlowRequestThresholds = { readMs: 100, requestMs: 300 };

const rangePath = '/etcdserverpb.KV/Range';
const txnPath = '/etcdserverpb.KV/Txn';

/** These calls block on other clients by design, so they are never logged as slow. */
const waiting: ReadonlySet<string> = new Set(['/v3lockpb.Lock/Lock', '/v3electionpb.Election/Campaign']);

/** Logs slow calls with etcd's messages. The request is included without values and passwords. */
export class SlowRequestLog {
  readonly #log: RateLimitedLog;
  readonly #limits: SlowRequestThresholds;
  /** The lower of the two thresholds. Calls that are faster need not be passed to `note`. */
  readonly leastMs: number;

  constructor(logger: Logger, limits: SlowRequestThresholds) {
    this.#log = new RateLimitedLog(logger, 1000);
    this.#limits = limits;
    this.leastMs = Math.min(limits.readMs, limits.requestMs);
  }

  note(
    path: string,
    remote: string,
    request: object,
    tookMs: number,
    sizes: readonly [request: number, response: number],
  ): void {
    const { readMs, requestMs } = this.#limits;
    if (path === rangePath && tookMs > readMs) this.#read('read-only range ', request, tookMs, sizes[1]);
    else if (tookMs > requestMs && !waiting.has(path)) this.#any(path, remote, request, tookMs, sizes);
  }

  #read(prefix: string, request: object, tookMs: number, responseBytes: number): void {
    const fields = {
      took: `${tookMs.toFixed(3)}ms`,
      'expected-duration': `${this.#limits.readMs}ms`,
      prefix,
      request: contentOf(rangePath, request),
      response: `size:${responseBytes}`,
    };
    this.#log.warn('apply request took too long', fields, prefix);
  }

  #any(path: string, remote: string, request: object, tookMs: number, sizes: readonly [number, number]): void {
    const fields = {
      'time spent': `${tookMs.toFixed(3)}ms`,
      remote,
      'response type': path,
      'request size': sizes[0],
      'response size': sizes[1],
      'request content': contentOf(path, request),
    };
    this.#log.warn('request stats', fields, path);
  }
}

function contentOf(path: string, request: object): string {
  if (path === rangePath) return describeOperation(rangeFromProto(request as etcdserverpb.RangeRequest));
  if (path === txnPath) return describeOperation(txnFromProto(request as etcdserverpb.TxnRequest));
  return JSON.stringify(auditedFields(request));
}
