import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { ClusterError } from '#cluster';
import { PkiError, parseCertificate, publicMode, readText } from '#pki';
import { portalFiles } from '../dir/layout.js';
import { WizardError } from '../errors.js';
import { readAtMost } from '../input.js';
import { type Entry, tar } from '../program/tar.js';
import { joinPage, pagePolicy, peoplePage, problemPage, startPage } from './pages.js';
import type { Joined, Portal } from './portal.js';
import { json, type Log, type PortalResponse, page, type Request, type Routes, redirect, text } from './route.js';
import { joinScript } from './script.js';
import { signInRoutes } from './sign-in/routes.js';

// The portal's HTTPS server.

const bodyMax = 16 * 1024;
const connectionsMax = 1_000;
const requestMs = 20_000;
const handshakeMs = 10_000;
/** Connections of one address, behind which many people may be. */
const fromOneMax = 100;
/** The part of a refused request's path that is logged. */
const pathMax = 100;
/** How often certificates are read again. */
const reloadMs = 60_000;

const proofShape = z.object({ code: z.string().optional(), ticket: z.string().optional(), key: z.string() });
const codeShape = z.object({ code: z.string() });

/** The kit without its key as a tar archive, for machines without a program that makes one of JSON. */
async function archive(joined: Joined): Promise<PortalResponse> {
  if ('waiting' in joined) {
    const what = `An administrator has to approve your key. Tell them its fingerprint: ${joined.waiting}\n`;
    return text(what, 202);
  }
  const { name, files } = joined;
  const entries = Object.entries(files).map(
    ([file, content]): Entry => ({ path: `${name}/${file}`, mode: publicMode, content }),
  );
  return { type: 'application/x-tar', body: await buffer(tar(entries)) };
}

const script = new URL('./browser/join.js', import.meta.url);

const approvalShape = z.object({ id: z.string(), key: z.string() });

/** Whose certificate the connection has. @throws WizardError `not-invited` without a valid one */
function callerOf({ socket }: Pick<Request, 'socket'>) {
  const certificate = socket.getPeerX509Certificate();
  if (socket.authorized && certificate !== undefined) {
    const { commonName: name, serial } = parseCertificate(certificate.raw, 'the client');
    if (name !== '') return { name, serial, key: certificate.publicKey };
  }
  const hint = 'quorate cert export root --format pkcs12 writes one for browsers';
  throw new WizardError('not-invited', 'this needs a valid client certificate', { hint });
}

async function people(request: Request): Promise<PortalResponse> {
  const { portal, now } = request;
  const { name, serial } = callerOf(request);
  const records = await portal.administration(name, serial);
  const [invitations, certificates] = await Promise.all([records.invitations(), records.certificates()]);
  return page(peoplePage(portal.settings.cluster, invitations, certificates, now));
}

const routes: Routes = {
  ...signInRoutes,
  'GET /': ({ portal }) => page(startPage(portal.settings.cluster, portal.signIn && portal.contact)),
  'GET /join.js': async () => ({ type: 'text/javascript; charset=utf-8', body: await readFile(script) }),
  'GET /join/*': ({ portal }) => page(joinPage(portal.settings.cluster)),
  'GET /join/*/script': ({ portal, id }) => text(joinScript(portal.contact, id)),
  'POST /join/*/code': async ({ portal, id, body }) => json(await portal.enter(id, codeShape.parse(body).code)),
  'POST /join/*/certificate': async ({ portal, id, body }) => {
    const { key, ...proof } = proofShape.parse(body);
    return json(await portal.join(id, proof, key));
  },
  'POST /join/*/kit': async ({ portal, id, body }) => {
    const { key, ...proof } = proofShape.parse(body);
    return archive(await portal.join(id, proof, key));
  },
  'GET /people': people,
  'POST /people': async (request) => {
    const { id, key } = approvalShape.parse(request.body);
    const { name, serial } = callerOf(request);
    const records = await request.portal.administration(name, serial);
    // Forms are sent with the line ends of Windows.
    await records.approve(id, key.replaceAll('\r', ''));
    request.log('approved', { by: name });
    return redirect('/people');
  },
  'POST /renew': async (request) => {
    const { name, serial, key } = callerOf(request);
    return text(await request.portal.renew(name, serial, key));
  },
};

const isJson = ({ headers }: IncomingMessage): boolean =>
  headers['content-type']?.startsWith('application/json') === true;

/** @throws WizardError `usage` for one that is too large or of another type */
async function bodyOf(request: IncomingMessage): Promise<Record<string, unknown>> {
  if (request.method !== 'POST') return {};
  // A page of another site could use the certificate that the browser has.
  const { origin, host } = request.headers;
  if (origin !== undefined && origin !== `https://${host}`) throw new WizardError('usage', 'from another site');
  const tooLarge = (): Error => new WizardError('usage', `a request has at most ${bodyMax} bytes`);
  const body = (await readAtMost(request, bodyMax, tooLarge)).toString();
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
  readonly folder: string;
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

/** Starts to listen. @throws WizardError `port-in-use` */
export async function servePortal({ portal, folder, now, log }: ServerOptions): Promise<Server> {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const socket = request.socket as TLSSocket;
    const path = new URL(request.url ?? '/', portal.contact.url).pathname;
    const id = /^\/join\/([^/]+)/.exec(path)?.[1] ?? '';
    const route = routes[`${request.method} ${id === '' ? path : path.replace(id, '*')}`];
    let answer: PortalResponse;
    try {
      if (route === undefined) answer = text('there is nothing here\n', 404);
      else answer = await route({ portal, id, socket, message: request, now: now(), log, body: await bodyOf(request) });
    } catch (error) {
      const status = statusOf(error);
      const reason = error instanceof WizardError ? (error.details.reason ?? error.message) : String(error);
      log(status === 401 || status === 403 ? 'refused' : 'failed', {
        reason,
        from: socket.remoteAddress,
        path: path.slice(0, pathMax),
      });
      const words = wordsOf(error, status);
      if (request.method === 'GET') answer = { ...page(problemPage(portal.settings.cluster, words)), status };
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
  const material = async () => {
    const files = ['certificate', 'key', 'ca'] as const;
    const [cert, key, ca] = await Promise.all(files.map((file) => readText(join(folder, portalFiles[file]))));
    return { cert, key, ca };
  };
  const options = {
    requestCert: true,
    rejectUnauthorized: false,
    requestTimeout: requestMs,
    headersTimeout: requestMs,
    handshakeTimeout: handshakeMs,
  };
  const server = createServer({ ...(await material()), ...options }, (request, response) => {
    answer(request, response).catch((error: unknown) => {
      log('failed', { reason: String(error) });
      response.destroy();
    });
  });
  server.maxConnections = connectionsMax;
  limitEach(server, fromOneMax);
  const reloading = setInterval(() => {
    Promise.all([material(), portal.reload()]).then(
      ([read]) => server.setSecureContext(read),
      (error: unknown) => log('failed to read its certificates again', { reason: String(error) }),
    );
  }, reloadMs);
  server.on('close', () => clearInterval(reloading));
  await new Promise<void>((resolve, reject) => {
    const { port } = portal.settings;
    server.once('error', (cause: NodeJS.ErrnoException) => {
      const hint = 'stop what listens there, or set portal.port in the plan';
      const isTaken = cause.code === 'EADDRINUSE';
      reject(isTaken ? new WizardError('port-in-use', `port ${port} is in use`, { port, hint, cause }) : cause);
    });
    server.listen(port, resolve);
  });
  return server;
}
