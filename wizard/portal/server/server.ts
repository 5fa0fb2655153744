import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { ClusterError } from '#cluster';
import { PkiError } from '#pki';
import { WizardError } from '../../errors.js';
import { readAtMost } from '../../input.js';
import { type ListenAddress, listenAddressOf } from '../../plan/portal-listen.js';
import type { PortalFiles } from '../files.js';
import { pagePolicy, problemPage } from './pages.js';
import type { Portal } from './portal.js';
import { json, type Log, type PortalResponse, page, type Routes, text } from './route.js';
import { isFromDir, isJson, routes } from './routes.js';

// The portal's HTTPS server.

const bodyMax = 16 * 1024;
const connectionsMax = 1_000;
const requestMs = 20_000;
const handshakeMs = 10_000;
/** Connections of one address, behind which many people may be. */
const fromOneMax = 100;
/** The part of a refused request's path that is logged. */
const pathMax = 100;
/** DIR sends all revocations. */
const bodyFromDirMax = 16 * 1024 * 1024;
/** How often it checks whether its certificate or address has changed. Other changes count from the next request. */
const followMs = 1_000;
const maintainMs = 60_000;

/** @throws WizardError `usage` for one that is too large or of another type */
async function bodyOf(request: IncomingMessage, maxBytes: number): Promise<Record<string, unknown>> {
  if (request.method !== 'POST') return {};
  // A page of another site could use the certificate that the browser has.
  const { origin, host } = request.headers;
  if (origin !== undefined && origin !== `https://${host}`) throw new WizardError('usage', 'from another site');
  const tooLarge = (): Error => new WizardError('usage', `a request has at most ${maxBytes} bytes`);
  const body = (await readAtMost(request, maxBytes, tooLarge)).toString();
  if (body === '') return {};
  if (isJson(request)) return z.record(z.string(), z.unknown()).parse(JSON.parse(body));
  return Object.fromEntries(new URLSearchParams(body));
}

const statusOf = (error: unknown): number => {
  if (error instanceof z.ZodError || error instanceof SyntaxError || error instanceof PkiError) return 400;
  if (error instanceof ClusterError) return 503;
  if (!(error instanceof WizardError)) return 500;
  const { code } = error;
  if (code === 'signed-out') return 401;
  return code === 'not-invited' ? 403 : code === 'busy' || code === 'not-running' ? 503 : 400;
};

function wordsOf(error: unknown, status: number): string {
  if (error instanceof WizardError || error instanceof PkiError)
    return `${error.message}${error.hint === undefined ? '' : `: ${error.hint}`}`;
  if (status === 503) return 'the cluster does not answer now: try again in a moment';
  return status === 400
    ? 'the request is not valid'
    : 'the portal has failed: ask its administrator to look at its log';
}

export interface ServerOptions {
  readonly portal: Portal;
  readonly now: () => Date;
  readonly log: Log;
}

/** Ends further connections of an address that has this many. */
function limitEach(server: Server, max: number): void {
  const open = new Map<string, number>();
  server.on('connection', (socket: Socket) => {
    const from = socket.remoteAddress ?? '';
    const count = (open.get(from) ?? 0) + 1;
    if (count > max) {
      socket.destroy();
      return;
    }
    open.set(from, count);
    socket.once('close', () => {
      const left = (open.get(from) ?? 1) - 1;
      if (left === 0) open.delete(from);
      else open.set(from, left);
    });
  });
}

/** HEAD is answered like GET, except where GET starts or uses up a sign-in. */
function routeOf(method: string | undefined, path: string): Routes[string] | undefined {
  if (method !== 'HEAD') return routes[`${method} ${path}`];
  const route = routes[`GET ${path}`];
  return route && path.startsWith('/sign-in') ? () => ({ ...text('', 405), headers: { allow: 'GET' } }) : route;
}

/** Requests are refused while the files are unusable, because they may contain a revocation. */
const reloaded = (portal: Portal): Promise<void> =>
  portal.reload().catch((cause: unknown) => {
    const details = { reason: String(cause), hint: 'try again in a moment', cause };
    throw new WizardError('busy', "the portal can't read its files", details);
  });

/** @throws WizardError `port-in-use`, `plan-refused` */
const listen = (server: Server, { host, port }: ListenAddress): Promise<void> =>
  new Promise((resolve, reject) => {
    const failed = (cause: NodeJS.ErrnoException): void => {
      if (cause.code === 'EADDRINUSE') {
        const hint = 'stop what listens there, or set portal.port in the plan';
        reject(new WizardError('port-in-use', `port ${port} is in use`, { port, hint, cause }));
      } else if (cause.code === 'EADDRNOTAVAIL') {
        const hint = 'set portal.listen in the plan to an address of this machine';
        reject(new WizardError('plan-refused', `this machine does not have the address ${host}`, { hint, cause }));
      } else reject(cause);
    };
    server.once('error', failed);
    server.listen({ port, ...(host !== undefined && { host }) }, () => {
      server.off('error', failed);
      resolve();
    });
  });

const materialOf = ({ server, trust }: PortalFiles) => ({ ...server, ca: trust });

/** Runs `work` now and at intervals, never twice at once, and logs each new failure. @returns what stops it */
function repeat(intervalMs: number, work: () => Promise<void>, failed: (reason: string) => void): () => void {
  let [isRunning, lastFailure] = [false, ''];
  const run = async (): Promise<void> => {
    if (isRunning) return;
    isRunning = true;
    const failure = await work().then(() => '', String);
    if (failure !== '' && failure !== lastFailure) failed(failure);
    [isRunning, lastFailure] = [false, failure];
  };
  void run();
  const timer = setInterval(run, intervalMs);
  return () => clearInterval(timer);
}

/** Starts to listen. @returns what stops it. @throws like `listen` */
export async function servePortal({ portal, now, log }: ServerOptions): Promise<() => void> {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const socket = request.socket as TLSSocket;
    const path = new URL(request.url ?? '/', portal.contact.url).pathname;
    const id = /^\/join\/([^/]+)/.exec(path)?.[1] ?? '';
    const route = routeOf(request.method, id === '' ? path : path.replace(id, '*'));
    let answer: PortalResponse;
    try {
      if (route === undefined) answer = text('there is nothing here\n', 404);
      else {
        await reloaded(portal);
        const body = await bodyOf(request, isFromDir(portal, request) ? bodyFromDirMax : bodyMax);
        answer = await route({ portal, id, socket, message: request, now: now(), log, body });
      }
    } catch (error) {
      const status = statusOf(error);
      const reason = error instanceof WizardError ? (error.details.reason ?? error.message) : String(error);
      log(status === 401 || status === 403 ? 'refused' : 'failed', {
        reason,
        from: socket.remoteAddress,
        path: path.slice(0, pathMax),
      });
      const words = wordsOf(error, status);
      if (request.method !== 'POST' && path !== '/healthz')
        answer = { ...page(problemPage(portal.settings.cluster, words)), status };
      else answer = isJson(request) ? json({ error: words }, status) : text(`${words}\n`, status);
    }
    response.writeHead(answer.status ?? 200, {
      'content-type': answer.type,
      'content-security-policy': pagePolicy,
      'cache-control': 'no-store',
      'x-content-type-options': 'nosniff',
      'referrer-policy': 'same-origin',
      ...answer.headers,
    });
    response.end(answer.body);
  };
  let material = materialOf(portal.files);
  let address = listenAddressOf(portal.settings);
  const options = {
    requestCert: true,
    rejectUnauthorized: false,
    requestTimeout: requestMs,
    headersTimeout: requestMs,
    handshakeTimeout: handshakeMs,
  };
  const server = createServer({ ...material, ...options }, (request, response) => {
    answer(request, response).catch((error: unknown) => {
      log('failed', { reason: String(error) });
      response.destroy();
    });
  });
  server.maxConnections = connectionsMax;
  limitEach(server, fromOneMax);
  await listen(server, address);
  let isStopped = false;
  const follow = async (): Promise<void> => {
    await portal.reload();
    const next = materialOf(portal.files);
    if (!isDeepStrictEqual(next, material)) server.setSecureContext(next);
    material = next;
    if (isStopped || (server.listening && isDeepStrictEqual(address, listenAddressOf(portal.settings)))) return;
    address = listenAddressOf(portal.settings);
    server.close();
    await listen(server, address);
    log('listening', { ...address });
  };
  const stops = [
    repeat(followMs, follow, (reason) => log('failed to apply its changed files', { reason })),
    repeat(
      maintainMs,
      () => portal.register.maintain(),
      (reason) => log('failed to compare its journal with the store', { reason }),
    ),
  ];
  return () => {
    isStopped = true;
    for (const stop of stops) stop();
    server.close();
    server.closeAllConnections();
  };
}
