import { once } from 'node:events';
import { ClusterError } from '../../errors.ts';
import { grpc } from '../../wire/generated/messages.js';
import type { RequestOf, ResponseOf } from '../../wire/method.ts';
import type { healthMethods } from '../../wire/services.ts';
import type { Handler, StreamHandler } from '../context.ts';

type Request = RequestOf<typeof healthMethods.check>;
type Response = ResponseOf<typeof healthMethods.check>;
type ListRequest = RequestOf<typeof healthMethods.list>;
type ListResponse = ResponseOf<typeof healthMethods.list>;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = grpc.health.v1.HealthCheckResponse.ServingStatus;

interface HealthHandlers {
  readonly check: Handler<Request, Response>;
  readonly list: Handler<ListRequest, ListResponse>;
  readonly watch: StreamHandler<Request, Response>;
}

/**
 * Implements grpc.health.v1.Health for the whole server, as in etcd: it reports SERVING until `stopping` aborts. For
 * the state of the cluster use /health.
 */
export function healthHandlers(stopping: AbortSignal): HealthHandlers {
  const current = () => (stopping.aborted ? NOT_SERVING : SERVING);
  return {
    async check({ service }) {
      if (service === '') return { status: current() };
      throw new ClusterError('unknown-service', `no service "${service}"`, { service });
    },

    /** Lists only the server as a whole, whose service name is empty. */
    async list() {
      return { statuses: { '': { status: current() } } };
    },

    /** Unknown services keep the stream open, because they might appear later (gRPC health checking protocol). */
    async *watch({ service }, { signal }) {
      yield { status: service === '' ? current() : SERVICE_UNKNOWN };
      if (stopping.aborted) return;
      await aborted(AbortSignal.any([stopping, signal]));
      if (!signal.aborted) yield { status: service === '' ? NOT_SERVING : SERVICE_UNKNOWN };
    },
  };
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort');
}
