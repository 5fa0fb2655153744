// The portal's HTTPS server, and its periodic work.

import { constants } from 'node:crypto';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { describeCurveFailure } from '#cluster/settings';
import { type ListenAddress, listenAddressOf } from '../../plan/portal-listen.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { PortalFiles } from '../files.ts';
import { RequestHandler } from './handler.ts';
import type { Portal } from './portal.ts';

const maxConnections = 1_000;
const requestTimeoutMs = 20_000;
const handshakeTimeoutMs = 10_000;
/** Generous, because many users may share an address, and all do behind a reverse proxy. */
const maxConnectionsPerAddress = 100;
/** How often the portal checks whether its files have changed. Each request checks that too. */
const followMs = 1_000;
const maintainMs = 60_000;
const handshakeLogMs = 60_000;

/** Limits the number of concurrent connections from one address. */
function limitEach(server: Server, max: () => number): void {
  const open = new Map<string, number>();
  server.on('connection', (socket: Socket) => {
    const from = socket.remoteAddress ?? '';
    const count = (open.get(from) ?? 0) + 1;
    if (count > max()) {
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

/**
 * Logs handshakes that fail because the client lacks the certificate's curve. The client sees only a general alert.
 * Anyone can cause this line, so it is logged at most once a minute.
 */
function logCurveFailures(server: Server, portal: Portal): void {
  let quietUntil = 0;
  server.on('tlsClientError', (error) => {
    if (performance.now() < quietUntil) return;
    const reason = describeCurveFailure(error, portal.files.server.cert);
    if (reason === undefined) return;
    quietUntil = performance.now() + handshakeLogMs;
    portal.log('rejected a client', { reason });
  });
}

/** @throws {@link WizardError} `port-in-use`, `plan-refused` */
const listen = (server: Server, { host, port }: ListenAddress): Promise<void> =>
  new Promise((resolve, reject) => {
    const failed = (cause: NodeJS.ErrnoException): void => {
      if (cause.code === 'EADDRINUSE') {
        const hint = 'stop what listens there, or set portal.port in the plan and apply it';
        reject(new WizardError('port-in-use', `port ${port} is in use`, { port, hint, cause }));
      } else if (cause.code === 'EADDRNOTAVAIL') {
        const hint = 'set portal.listen in the plan to an address of this machine, and apply it';
        reject(new WizardError('plan-refused', `this machine does not have the address ${host}`, { hint, cause }));
      } else reject(cause);
    };
    server.once('error', failed);
    server.listen({ port, ...(host !== undefined && { host }) }, () => {
      server.off('error', failed);
      resolve();
    });
  });

/**
 * All options of the TLS context. They have to be together, because `setSecureContext` resets those that it is not
 * given.
 */
const materialOf = ({ server, trust }: PortalFiles) => ({
  ...server,
  ca: trust,
  secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
});

/**
 * Runs `work` now and at intervals, never twice at once, and logs each new failure.
 * @returns a function that stops it
 */
function repeat(intervalMs: number, work: () => Promise<void>, failed: (reason: string) => void): () => void {
  let isRunning = false;
  let lastFailure = '';
  const run = async (): Promise<void> => {
    if (isRunning) return;
    isRunning = true;
    const failure = await work().then(
      () => '',
      (error: unknown) => String((error instanceof WizardError && error.details.reason) || error),
    );
    if (failure !== '' && failure !== lastFailure) failed(failure);
    [isRunning, lastFailure] = [false, failure];
  };
  void run();
  const timer = setInterval(run, intervalMs);
  return () => clearInterval(timer);
}

/**
 * Starts to listen.
 * @returns a function that stops the server.
 * @throws The errors of `listen`
 */
export async function servePortal(portal: Portal): Promise<() => void> {
  const { log } = portal;
  const handler = new RequestHandler(portal);
  let address = listenAddressOf(portal.files.settings);
  const options = {
    requestCert: true,
    rejectUnauthorized: false,
    requestTimeout: requestTimeoutMs,
    headersTimeout: requestTimeoutMs,
    handshakeTimeout: handshakeTimeoutMs,
  };
  const server = createServer({ ...materialOf(portal.files), ...options }, (request, response) => {
    handler.handle(request, response).catch((error: unknown) => {
      log('failed', { reason: String(error) });
      response.destroy();
    });
  });
  // Pages and kits contain the pin of the key, so both change together.
  portal.onReload = (files) => {
    if (!isDeepStrictEqual(materialOf(files), materialOf(portal.files))) server.setSecureContext(materialOf(files));
  };
  logCurveFailures(server, portal);
  server.maxConnections = maxConnections;
  limitEach(server, () => (portal.files.settings.url === undefined ? maxConnectionsPerAddress : maxConnections));
  await listen(server, address);
  let isStopped = false;
  const follow = async (): Promise<void> => {
    await portal.reload();
    if (isStopped || (server.listening && isDeepStrictEqual(address, listenAddressOf(portal.files.settings)))) return;
    address = listenAddressOf(portal.files.settings);
    server.close();
    await listen(server, address);
    log('listening', { ...address });
  };
  const logged = (event: string) => (reason: string) => log(event, { reason });
  const stops = [
    repeat(followMs, follow, logged('failed to apply its changed files')),
    repeat(followMs, () => portal.expireGrants(), logged('failed to revoke an expired role')),
    repeat(maintainMs, () => portal.maintain(), logged('failed to compare its journal with the store')),
    repeat(maintainMs, () => portal.access.checkWatches(), logged("failed to check the members' watches")),
    repeat(maintainMs, async () => portal.signIn?.checkUsers(), logged('failed to check users at the provider')),
  ];
  return () => {
    isStopped = true;
    for (const stop of stops) stop();
    server.close();
    server.closeAllConnections();
  };
}
