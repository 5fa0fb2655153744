import { ClusterError, grpcCodes, toGrpcStatus } from '../../errors.ts';
import type { Logger } from '../../logger.ts';
import type { MethodMetrics, Metrics } from '../../metrics.ts';
import { EncodedChunks, type Method } from '../../wire/method.ts';
import { type Audit, AuditedStream } from '../audit.ts';
import type {
  BidirectionalHandler,
  Handler,
  ResponseWriter,
  ServedMethod,
  ServerCall,
  StreamHandler,
} from '../context.ts';
import { unmarshalErrorStatus } from '../grpc-headers.ts';
import type { RequestRunner } from '../services/request-runner.ts';
import type { SlowRequestLog } from '../services/slow-requests.ts';

// The three kinds of gRPC methods that etcd uses. Each decodes the request, calls the handler and encodes the response.

interface KindOptions {
  readonly runner: Pick<RequestRunner, 'checkLeader' | 'checkLearner' | 'suspectDamage'>;
  /** --max-request-bytes */
  readonly maxRequestBytes: number;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly slow: SlowRequestLog;
  readonly audit: Audit | undefined;
}

type ServerMethod<Request, Response> = Method<never, Request, Response, unknown>;

export const serveUnary = <Request extends object, Response>(
  method: ServerMethod<Request, Response>,
  handler: Handler<Request, Response>,
  options: KindOptions,
): ServedMethod =>
  single('unary', method, options, async (request, call, counted) => {
    const response = await handler(request, call);
    const frame = response instanceof EncodedChunks ? response : method.responseFrame(response);
    call.answer(frame);
    counted.messageSent(frame.length);
    return frame.length;
  });

export const serveServerStream = <Request extends object, Response>(
  method: ServerMethod<Request, Response>,
  handler: StreamHandler<Request, Response>,
  options: KindOptions,
): ServedMethod =>
  single('stream', method, options, async (request, call, counted) => {
    const replies = new CountedReplies(method, call, counted);
    for await (const response of handler(request, call)) {
      const room = replies.send(response);
      if (room !== undefined) await room;
      if (call.over) return undefined;
    }
    call.end();
    return undefined;
  });

/** Serves a method that takes one request. `respond` returns the size of the response, or undefined for a stream. */
function single<Request extends object, Response>(
  kind: 'unary' | 'stream',
  method: ServerMethod<Request, Response>,
  { runner, maxRequestBytes, logger, metrics, slow, audit }: KindOptions,
  respond: (request: Request, call: ServerCall, counted: MethodMetrics) => Promise<number | undefined>,
): ServedMethod {
  const counted = metrics.method(method.path, kind === 'unary' ? 'unary' : 'server_stream');
  const versions = kind === 'unary' ? metrics.unaryRequests : metrics.streamRequests;
  return {
    kind,
    async serve(message, call) {
      const began = performance.now();
      counted.callStarted();
      counted.messageReceived(message.length);
      call.requestBytes = message.length;
      let request: Request | undefined;
      try {
        checkSize(message, maxRequestBytes);
        request = decoded(method, message, call, counted);
        runner.checkLearner(servedByLearner(method.path, request));
        versions.requested(call.clientVersion);
        runner.checkLeader(call);
        const sent = await respond(request, call, counted);
        const tookMs = performance.now() - began;
        counted.callEnded(call.code, tookMs);
        audit?.note(call, request);
        if (sent !== undefined && tookMs > slow.leastMs)
          slow.note(method.path, call.remote, request, tookMs, [message.length, sent]);
      } catch (error) {
        fail(call, error, { runner, logger });
        counted.callEnded(call.code, performance.now() - began);
        audit?.note(call, request, error);
      }
    },
  };
}

export const serveBidirectional = <Request extends object, Response>(
  method: ServerMethod<Request, Response>,
  handler: BidirectionalHandler<Request, Response>,
  { runner, logger, metrics, audit }: KindOptions,
): ServedMethod => {
  const counted = metrics.method(method.path, 'bidi_stream');
  return {
    kind: 'bidirectional',
    noteUnreadable: () => {
      counted.unreadable += 1;
    },
    async serve(messages, call) {
      const began = performance.now();
      counted.callStarted();
      const noted = audit && new AuditedStream(audit, call);
      try {
        runner.checkLearner(false);
        metrics.streamRequests.requested(call.clientVersion);
        runner.checkLeader(call);
        const replies = new CountedReplies(method, call, counted, noted);
        await handler(requests(method, messages, call, counted, noted), call, replies);
        call.end();
        counted.callEnded(call.code, performance.now() - began);
      } catch (error) {
        fail(call, error, { runner, logger });
        counted.callEnded(call.code, performance.now() - began);
        noted?.failed(error);
      }
    },
  };
};

const rangePath = '/etcdserverpb.KV/Range';
const statusPath = '/etcdserverpb.Maintenance/Status';
const snapshotPath = '/etcdserverpb.Maintenance/Snapshot';
const defragmentPath = '/etcdserverpb.Maintenance/Defragment';

/** Whether a learner serves the request. It serves only requests that involve no other member. */
const servedByLearner = (path: string, request: unknown): boolean =>
  path === statusPath ||
  path === snapshotPath ||
  path === defragmentPath ||
  (path === rangePath && (request as { serializable?: boolean }).serializable === true);

type Framing<Response> = Pick<ServerMethod<never, Response>, 'responseFrame'>;

/** Sends the responses of one call, counts them, and records them in the audit log. */
class CountedReplies<Response> implements ResponseWriter<Response> {
  readonly #method: Framing<Response>;
  readonly #call: ServerCall;
  readonly #counted: MethodMetrics;
  readonly #noted: AuditedStream | undefined;

  constructor(method: Framing<Response>, call: ServerCall, counted: MethodMetrics, noted?: AuditedStream) {
    this.#method = method;
    this.#call = call;
    this.#counted = counted;
    this.#noted = noted;
  }

  send(response: Response): Promise<unknown> | undefined {
    this.#noted?.answered(response);
    return this.sendFrame(this.#method.responseFrame(response));
  }

  sendFrame(frame: Buffer): Promise<unknown> | undefined {
    if (this.#call.over) return undefined;
    this.#counted.messageSent(frame.length);
    return this.#call.write(frame);
  }
}

async function* requests<Request extends object, Response>(
  method: ServerMethod<Request, Response>,
  messages: AsyncIterable<Buffer>,
  call: ServerCall,
  counted: MethodMetrics,
  noted: AuditedStream | undefined,
): AsyncGenerator<Request> {
  for await (const message of messages) {
    counted.messageReceived(message.length);
    const request = decoded(method, message, call, counted);
    noted?.asked(request);
    yield request;
  }
}

function checkSize({ length }: Buffer, maxBytes: number): void {
  if (length <= maxBytes) return;
  throw new ClusterError('request-too-large', `requests are limited to ${maxBytes} bytes`, { length });
}

/** @throws {@link ClusterError} `cancelled` if the message is invalid; the call has then been ended with an error */
function decoded<Request, Response>(
  method: ServerMethod<Request, Response>,
  message: Buffer,
  call: ServerCall,
  counted: MethodMetrics,
): Request {
  try {
    return method.requestDeserialize(message);
  } catch (cause) {
    counted.unreadable += 1;
    call.end(unmarshalErrorStatus(cause));
    throw new ClusterError('cancelled', 'cannot decode the message', { cause });
  }
}

/** Sends the error to the client, unless the call has ended. */
function fail(call: ServerCall, error: unknown, { runner, logger }: Pick<KindOptions, 'runner' | 'logger'>): void {
  // If the call has ended, the error is most likely a result of that. An expired deadline sends its own status.
  if (!call.isWaiting) return;
  const status = call.interruption ?? toGrpcStatus(error);
  if (status.code === grpcCodes.INTERNAL) {
    logger.error('a request failed', { path: call.path, 'remote-addr': call.remote, error });
    runner.suspectDamage();
  }
  call.end(status);
}
