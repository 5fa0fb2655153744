import { grpcCodes } from '../../errors.ts';
import type { Logger } from '../../logger.ts';
import type { Method } from '../../wire/method.ts';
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
} from '../../wire/services.ts';
import { Audit } from '../audit.ts';
import type { Handler, ServedMethod } from '../context.ts';
import type { Status } from '../grpc-headers.ts';
import { grpcOverheadBytes } from '../limits.ts';
import { authHandlers } from '../services/auth.ts';
import { clusterHandlers } from '../services/cluster.ts';
import { electionHandlers, lockHandlers, observeHandler } from '../services/election.ts';
import { healthHandlers } from '../services/health.ts';
import { kvHandlers } from '../services/kv.ts';
import { keepAliveHandler, leaseHandlers } from '../services/lease.ts';
import { checksumHandlers, maintenanceHandlers, snapshotHandler } from '../services/maintenance.ts';
import { rangeStreamHandler } from '../services/range-stream.ts';
import { RequestRunner } from '../services/request-runner.ts';
import { SlowRequestLog, type SlowRequestThresholds } from '../services/slow-requests.ts';
import { watchHandler } from '../services/watch.ts';
import type { ApiState } from '../state.ts';
import type { EndlessCalls, EndlessKind } from './endless-calls.ts';
import { serveBidirectional, serveServerStream, serveUnary } from './method-kinds.ts';

interface MethodsOptions {
  readonly state: ApiState;
  /** --max-request-bytes */
  readonly maxRequestBytes: number;
  readonly logger: Logger;
  readonly stopping: AbortSignal;
  readonly endless: EndlessCalls;
  readonly slowLimits: SlowRequestThresholds;
}

type AnyMethod = Method<never, object, never, unknown>;
type AnyHandler = Handler<never, unknown>;

/**
 * The methods whose calls a stopping member has to end. Snapshots and streamed ranges are not listed, because they
 * finish. Nor is the health watch, which reports the stop and then ends.
 */
const endlessKinds: ReadonlyMap<string, EndlessKind> = new Map([
  [watchMethods.watch.path, 'stream'],
  [electionMethods.observe.path, 'stream'],
  [leaseMethods.leaseKeepAlive.path, 'renewals'],
  [electionMethods.campaign.path, 'wait'],
  [lockMethods.lock.path, 'wait'],
]);

export function servedMethods(options: MethodsOptions): ReadonlyMap<string, ServedMethod> {
  const runner = new RequestRunner(options.state, options.logger);
  const health = healthHandlers(options.stopping);
  const { state, logger, slowLimits } = options;
  const slow = new SlowRequestLog(logger, slowLimits);
  const audit = new Audit(state);
  const kinds = { ...options, runner, slow, audit, metrics: state.metrics };
  const served = new Map<string, ServedMethod>();
  const add = (methods: Readonly<Record<string, AnyMethod>>, handlers: Readonly<Record<string, AnyHandler>>): void => {
    for (const [name, handler] of Object.entries(handlers)) {
      const method = methods[name];
      if (method !== undefined) served.set(method.path, serveUnary(method, handler as Handler<object, never>, kinds));
    }
  };
  add(kvMethods, kvHandlers(runner));
  const rangeStream = rangeStreamHandler(runner, options.maxRequestBytes);
  served.set(kvMethods.rangeStream.path, serveServerStream(kvMethods.rangeStream, rangeStream, kinds));
  add(authMethods, authHandlers(runner));
  add(leaseMethods, leaseHandlers(runner));
  served.set(
    leaseMethods.leaseKeepAlive.path,
    serveBidirectional(leaseMethods.leaseKeepAlive, keepAliveHandler(runner), kinds),
  );
  add(lockMethods, lockHandlers(runner));
  add(electionMethods, electionHandlers(runner));
  served.set(electionMethods.observe.path, serveServerStream(electionMethods.observe, observeHandler(runner), kinds));
  add(clusterMethods, clusterHandlers(runner));
  add(maintenanceMethods, maintenanceHandlers(runner));
  add(maintenanceMethods, checksumHandlers(runner));
  served.set(
    maintenanceMethods.snapshot.path,
    serveServerStream(maintenanceMethods.snapshot, snapshotHandler(runner), kinds),
  );
  add(healthMethods, { check: health.check, list: health.list });
  const maxMessageBytes = options.maxRequestBytes + grpcOverheadBytes;
  served.set(
    watchMethods.watch.path,
    serveBidirectional(watchMethods.watch, watchHandler(runner, maxMessageBytes), kinds),
  );
  served.set(healthMethods.watch.path, serveServerStream(healthMethods.watch, health.watch, kinds));
  for (const [path, method] of served) {
    const kind = endlessKinds.get(path);
    if (kind !== undefined) served.set(path, options.endless.track(method, kind));
  }
  return served;
}

/**
 * The status for an unknown path, with the text of etcd's server.
 * @param paths - paths of all methods, `/SERVICE/METHOD`
 */
export function unknownMethodStatus(path: string, paths: Iterable<string>): Status {
  const [, service, method] = /^\/?(.*)\/([^/]*)$/s.exec(path) ?? [];
  const text = (): string => {
    if (service === undefined || service === '') return `malformed method name: ${JSON.stringify(path)}`;
    for (const known of paths)
      if (known.startsWith(`/${service}/`)) return `unknown method ${method} for service ${service}`;
    return `unknown service ${service}`;
  };
  return { code: grpcCodes.UNIMPLEMENTED, text: text() };
}
