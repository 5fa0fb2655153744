import { grpc } from '../../errors.js';
import type { Logger } from '../../logger.js';
import type { Method } from '../../wire/method.js';
import {
  authMethods,
  clusterMethods,
  electionMethods,
  healthMethods,
  kvMethods,
  leaseMethods,
  lockMethods,
  maintenanceMethods,
  watchMethods,
} from '../../wire/services.js';
import { Audit } from '../audit.js';
import type { Handler, Served } from '../context.js';
import type { Status } from '../grpc-headers.js';
import { overheadBytes } from '../limits.js';
import { authHandlers } from '../services/auth.js';
import { clusterHandlers } from '../services/cluster.js';
import { electionHandlers, lockHandlers, observeHandler } from '../services/election.js';
import { healthHandlers } from '../services/health.js';
import { kvHandlers } from '../services/kv.js';
import { keepAliveHandler, leaseHandlers } from '../services/lease.js';
import { checksumHandlers, maintenanceHandlers, snapshotHandler } from '../services/maintenance.js';
import { rangeStreamHandler } from '../services/range-stream.js';
import { RequestRunner } from '../services/request-runner.js';
import { type SlowLimits, SlowRequests } from '../services/slow-requests.js';
import { watchHandler } from '../services/watch.js';
import type { ApiState } from '../state.js';
import { bidirectional, streaming, unary } from './method-kinds.js';

interface MethodsOptions {
  readonly state: ApiState;
  /** --max-request-bytes */
  readonly requestBytesMax: number;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
  readonly slowLimits: SlowLimits;
}

type AnyMethod = Method<never, object, never, unknown>;
type AnyHandler = Handler<never, unknown>;

export function servedMethods(options: MethodsOptions): ReadonlyMap<string, Served> {
  const runner = new RequestRunner(options.state);
  const health = healthHandlers(options.stopping);
  const { state, logger, slowLimits } = options;
  const slow = new SlowRequests(logger, slowLimits);
  const audit = new Audit(state);
  const kinds = { ...options, runner, slow, audit, measures: state.measures };
  const served = new Map<string, Served>();
  const add = (methods: Readonly<Record<string, AnyMethod>>, handlers: Readonly<Record<string, AnyHandler>>): void => {
    for (const [name, handler] of Object.entries(handlers)) {
      const method = methods[name];
      if (method !== undefined) served.set(method.path, unary(method, handler as Handler<object, never>, kinds));
    }
  };
  add(kvMethods, kvHandlers(runner));
  const rangeStream = rangeStreamHandler(runner, options.requestBytesMax);
  served.set(kvMethods.rangeStream.path, streaming(kvMethods.rangeStream, rangeStream, kinds));
  add(authMethods, authHandlers(runner));
  add(leaseMethods, leaseHandlers(runner));
  served.set(
    leaseMethods.leaseKeepAlive.path,
    bidirectional(leaseMethods.leaseKeepAlive, keepAliveHandler(runner), kinds),
  );
  add(lockMethods, lockHandlers(runner));
  add(electionMethods, electionHandlers(runner));
  served.set(electionMethods.observe.path, streaming(electionMethods.observe, observeHandler(runner), kinds));
  add(clusterMethods, clusterHandlers(runner));
  add(maintenanceMethods, maintenanceHandlers(runner));
  add(maintenanceMethods, checksumHandlers(runner));
  served.set(maintenanceMethods.snapshot.path, streaming(maintenanceMethods.snapshot, snapshotHandler(runner), kinds));
  add(healthMethods, { check: health.check, list: health.list });
  const messageBytesMax = options.requestBytesMax + overheadBytes;
  served.set(watchMethods.watch.path, bidirectional(watchMethods.watch, watchHandler(runner, messageBytesMax), kinds));
  served.set(healthMethods.watch.path, streaming(healthMethods.watch, health.watch, kinds));
  return served;
}

/**
 * The status for an unknown path, with the text of etcd's server. @param paths paths of all methods, `/SERVICE/METHOD`
 */
export function unknownMethod(path: string, paths: Iterable<string>): Status {
  const [, service, method] = /^\/?(.*)\/([^/]*)$/s.exec(path) ?? [];
  const text = (): string => {
    if (service === undefined || service === '') return `malformed method name: ${JSON.stringify(path)}`;
    for (const known of paths)
      if (known.startsWith(`/${service}/`)) return `unknown method ${method} for service ${service}`;
    return `unknown service ${service}`;
  };
  return { code: grpc.UNIMPLEMENTED, text: text() };
}
