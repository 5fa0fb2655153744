import type { RequestListener } from 'node:http';
import type { Address } from '../address.ts';
import { GrpcServer } from '../api/grpc/server.ts';
import { createProbeHttpHandler } from '../api/http/pages.ts';
import { drainLimits } from '../api/limits.ts';
import type { ApiState } from '../api/state.ts';
import type { MemberConfig } from '../config/index.ts';
import { Listener, type ListenerLimits, type ListenerOptions } from '../listener/listener.ts';
import type { Logger } from '../logger.ts';
import { processLimit } from '../process-limits.ts';
import type { CleanupStack } from './closing.ts';

interface ClientPorts extends Pick<ListenerOptions, 'tls'> {
  readonly config: MemberConfig;
  readonly logger: Logger;
  readonly state: ApiState;
  readonly closing: CleanupStack;
}

/**
 * Opens the ports for clients.
 * @returns their addresses
 */
export async function serveClients(ports: ClientPorts): Promise<readonly Address[]> {
  const { config, logger, state, tls, closing } = ports;
  const front = new GrpcServer({
    state,
    maxRequestBytes: config.maxRequestBytes,
    electionMs: config.electionMs,
    logger,
    access: { cors: config.corsOrigins, hostWhitelist: config.hostsAllowed, clientCertAuth: config.clientCertAuth },
    gatewayEnabled: config.gatewayEnabled,
    maxStreams: config.maxStreams,
    keepalive: config.keepalive,
    slowLimits: { readMs: config.slowApplyMs, requestMs: config.slowRequestMs },
  });
  const listeners: Listener[] = [];
  // These are closed concurrently: a listener waits for its connections, and those end only after the server has told
  // their clients to leave.
  closing.add(async () => {
    await Promise.all([...listeners, front].map((part) => part.close()));
  });
  const apart = config.listenClientHttpUrls.length > 0;
  const limits = connectionLimits(ports);
  for (const address of [...config.listenClientUrls, ...config.listenClientHttpUrls]) {
    const isForGrpc = apart && config.listenClientUrls.includes(address);
    const listener = await Listener.open({
      address,
      ...(tls && { tls }),
      serveHttp2: (socket, transport) => front.serve(socket, transport),
      settings: front.settings,
      serveHttp1: isForGrpc ? notHere : front.serveHttp1,
      logger,
      // Request streams have no time limit; the HTTP handlers enforce their own.
      limits: { ...limits, ...drainLimits, requestMs: 0 },
    });
    listeners.push(listener);
  }
  return listeners.map(({ address }) => address);
}

/**
 * Opens the ports for metrics and health checks, with the TLS settings of the client URLs. That includes the revocation
 * list, which etcd once ignored on these ports (GHSA-3wh4-j44w-pg92).
 */
export async function serveProbes({ config, logger, state, tls, closing }: ClientPorts): Promise<void> {
  for (const address of config.listenMetricsUrls) {
    const listener = await Listener.open({
      address,
      ...(tls && { tls }),
      serveHttp1: createProbeHttpHandler({ state, logger }),
      logger,
      limits: probeLimits,
    });
    closing.add(() => listener.close());
  }
}

// Each port has its own share of the connection limit, so that the clients of one port cannot starve the others.
function connectionLimits({ config, logger }: ClientPorts): Pick<ListenerLimits, 'maxConnections'> {
  const { listenClientUrls, listenClientHttpUrls } = config;
  const { maxConnections, warning } = fileDescriptorBudget();
  if (warning !== undefined) logger.warn(warning);
  return { maxConnections: Math.ceil(maxConnections / (listenClientUrls.length + listenClientHttpUrls.length)) };
}

const notHere: RequestListener = (_, response) => {
  response.writeHead(404, { 'content-type': 'text/plain' }).end('HTTP is served at --listen-client-http-urls\n');
};

/**
 * The limits of a metrics port. As with the peer port, its connections use the file descriptors reserved for the
 * member.
 */
const probeLimits = { maxConnections: 64, maxPending: 32 };

/** File descriptors reserved for the member itself: store, log, connections to peers. */
const ownFiles = 256;
/** With a lower limit for open files, the member warns that it may run out of connections. */
const wantedFiles = 8192;

interface OpenFiles {
  /** Limit for all client connections together. */
  readonly maxConnections: number;
  readonly warning?: string;
}

/**
 * Computes how many connections clients may use. Some file descriptors are reserved, because a member that cannot open
 * files must stop.
 * @param max - the process's limit for open files, which Node has raised to the hard limit
 */
export function fileDescriptorBudget(max = processLimit('Max open files')): OpenFiles {
  if (max === undefined) return { maxConnections: 100_000 };
  const maxConnections = Math.max(max - ownFiles, 16);
  if (max >= wantedFiles) return { maxConnections };
  const fix = 'raise LimitNOFILE= in the systemd unit, or ulimit -n';
  return {
    maxConnections,
    warning: `this process may open ${max} files, enough for ${maxConnections} client connections: ${fix}`,
  };
}
