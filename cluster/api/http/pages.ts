import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { remoteHostPort } from '../../address.ts';
import type { Logger } from '../../logger.ts';
import { formatHexId, noMember } from '../../numbers.ts';
import { processLimit } from '../../process-limits.ts';
import { Audit } from '../audit.ts';
import { verifiedClientCertificate } from '../context.ts';
import type { ApiState } from '../state.ts';
import { etcdVersions } from '../version.ts';
import type { Gateway } from './gateway.ts';
import { checkRequestOrigin, corsHeaders, type OriginOptions } from './origins.ts';
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  type HttpResponseWriter,
  notFound,
  respondAndDiscardBody,
  sendResponse,
  startBodyTimeout,
} from './page.ts';
import { getOnly, type HttpRoute, probeRoutes } from './probes.ts';

interface PagesOptions {
  readonly state: ApiState;
  readonly logger: Logger;
  readonly access: OriginOptions;
  /**
   * Loads the gateway on the first request, because it is most of this folder's code. Undefined with
   * --enable-grpc-gateway=false.
   */
  readonly gateway: (() => Promise<Gateway>) | undefined;
}

/**
 * Handles requests on the client port other than gRPC, over HTTP/1.1 and HTTP/2: the JSON gateway, health checks,
 * version, metrics.
 */
export function createClientHttpHandler({ state, logger, access, gateway }: PagesOptions): HttpHandler {
  const audit = new Audit(state);
  return (request, response) => {
    const url = urlOf(request);
    if (url === undefined) return respondAndDiscardBody(request, response, badRequest);
    // The path prefix from before etcd 3.4.
    const path = url.pathname.replace(/^\/v3beta\//, '/v3/');
    const refused = checkRequestOrigin(access, state, request, path);
    if (refused !== undefined) {
      audit.turnedAway(callerOf(request, path), refused.body.trim().split('\n')[0] ?? '');
      return respondAndDiscardBody(request, response, refused);
    }
    for (const [name, value] of Object.entries(corsHeaders(access, request))) response.setHeader(name, value);
    if (request.method === 'OPTIONS')
      return respondAndDiscardBody(request, response, { status: 200, type: 'text/plain', body: '' });
    if (gateway !== undefined && path.startsWith('/v3/')) {
      gateway().then(
        (loaded) => loaded.serve(path, request, response),
        (error: unknown) => fail(logger, path, request, response, error),
      );
      return;
    }
    answerPage({ state, logger }, clientPages.get(path), request, response, url);
  };
}

const callerOf = ({ socket, method }: HttpRequest, path: string) => ({
  path: `${method} ${path}`,
  remote: remoteHostPort(socket),
  certificate: verifiedClientCertificate(socket),
});

/** Handles requests on --listen-metrics-urls. */
export const createProbeHttpHandler =
  (parts: PageParts): HttpHandler =>
  (request, response) => {
    const url = urlOf(request);
    if (url === undefined) respondAndDiscardBody(request, response, badRequest);
    else answerPage(parts, metricsPages.get(url.pathname), request, response, url);
  };

type PageParts = Pick<PagesOptions, 'state' | 'logger'>;

function answerPage(
  { state, logger }: PageParts,
  page: HttpRoute | undefined,
  request: HttpRequest,
  response: HttpResponseWriter,
  url: URL,
): void {
  if (page === undefined) {
    respondAndDiscardBody(request, response, notFound);
    return;
  }
  startBodyTimeout(request);
  request.resume();
  (async () => sendResponse(response, await page(state, url, request)))().catch((error: unknown) =>
    fail(logger, url.pathname, request, response, error),
  );
}

function fail(logger: Logger, path: string, request: HttpRequest, response: HttpResponseWriter, error: unknown): void {
  logger.error('a request failed', { path, error });
  respondAndDiscardBody(request, response, failed);
}

const badRequest: HttpResponse = {
  status: 400,
  type: 'text/plain; charset=utf-8',
  body: 'invalid request URL\n',
};
const failed: HttpResponse = { status: 500, type: 'text/plain; charset=utf-8', body: 'internal error\n' };

function urlOf({ url = '/' }: HttpRequest): URL | undefined {
  try {
    return new URL(url, 'http://member');
  } catch {
    return undefined;
  }
}

type Registry = ReturnType<typeof import('../metrics/registry.ts')['metricsRegistry']>;

const registries = new WeakMap<ApiState, Promise<Registry>>();
const compressed = promisify(gzip);

/**
 * /metrics in Prometheus's text format. As in etcd, answers any HTTP method. Its code is imported by the first scrape.
 */
const metricsPage: HttpRoute = async (state, _, request) => {
  const known =
    registries.get(state) ?? import('../metrics/registry.ts').then(({ metricsRegistry }) => metricsRegistry(state));
  registries.set(state, known);
  const registry = await known;
  const page = { status: 200, type: registry.contentType, body: await registry.metrics() };
  if (!takesGzip(request)) return page;
  return { ...page, body: await compressed(page.body), headers: { 'content-encoding': 'gzip' } };
};

/** Whether gzip is accepted with a weight other than 0 (RFC 9110 12.5.3). */
const takesGzip = ({ headers }: Pick<HttpRequest, 'headers'>): boolean =>
  String(headers['accept-encoding'] ?? '')
    .split(',')
    .some((coding) => /^\s*gzip\s*(;\s*q=(1|0\.0*[1-9])[\d.]*\s*)?$/i.test(coding));

/** Node's memory statistics, under the names of Go's closest equivalents. */
function memoryFigures() {
  const { rss, heapTotal, heapUsed } = process.memoryUsage();
  return { Alloc: heapUsed, Sys: rss, HeapAlloc: heapUsed, HeapSys: heapTotal, HeapIdle: heapTotal - heapUsed };
}

/**
 * The Raft status in /debug/vars. The API can tell only a leader from a follower, so `raftState` is omitted while there
 * is no leader.
 */
function raftStatus({ consensus }: ApiState) {
  const { memberId: id, term, commitIndex: commit, leader, appliedIndex: applied } = consensus.status();
  const raftState = leader === id ? 'StateLeader' : 'StateFollower';
  return {
    id: formatHexId(id),
    term,
    commit,
    lead: formatHexId(leader),
    ...(leader !== noMember && { raftState }),
    applied,
  };
}

/**
 * /debug/vars in the format of Go's expvar: one variable per line, sorted by name. Unlike etcd's page, it omits the
 * command line.
 */
const varsPage: HttpRoute = (state) => {
  const vars = {
    file_descriptor_limit: processLimit('Max open files'),
    memstats: memoryFigures(),
    'raft.status': raftStatus(state),
  };
  const lines = Object.entries(vars)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  return { status: 200, type: 'application/json; charset=utf-8', body: `{\n${lines.join(',\n')}\n}\n` };
};

const version: HttpRoute = ({ version }) => ({
  status: 200,
  type: 'application/json',
  body: JSON.stringify({ ...etcdVersions, quorate: version, node: process.versions.node }),
});

/** A page of JSON for users with the role root, identified by their certificate. */
const rootPage =
  (content: (state: ApiState) => unknown): HttpRoute =>
  (state, _, { socket }) => {
    if (!state.auth.isRoot(verifiedClientCertificate(socket)?.commonName ?? ''))
      return { status: 403, type: 'text/plain; charset=utf-8', body: 'this needs a certificate with the role root\n' };
    return { status: 200, type: 'application/json', body: JSON.stringify(content(state)) };
  };

const clientPages: ReadonlyMap<string, HttpRoute> = new Map([
  ...probeRoutes,
  ['/metrics', metricsPage],
  ['/version', getOnly(version)],
  ['/debug/vars', getOnly(varsPage)],
  ['/quorate/denied', getOnly(rootPage(({ denied }) => denied.list()))],
  ['/quorate/settings', getOnly(rootPage(({ flags = {} }) => flags))],
]);

const metricsPages: ReadonlyMap<string, HttpRoute> = new Map([...probeRoutes, ['/metrics', metricsPage]]);
