import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parseAddress } from '../../../../cluster/address.ts';
import type { AuditSink } from '../../../../cluster/api/audit.ts';
import type { UnreadResponseLimits } from '../../../../cluster/api/flow/stalls.ts';
import { GrpcServer, type GrpcServerOptions } from '../../../../cluster/api/grpc/server.ts';
import { allowAllOrigins, type OriginOptions } from '../../../../cluster/api/http/origins.ts';
import { Listener } from '../../../../cluster/listener/listener.ts';
import { type Logger, silentLogger } from '../../../../cluster/logger.ts';
import { TlsMaterial } from '../../../../cluster/tls/material.ts';
import type { TestAuthority } from '../../../support/certificates.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { startMember, type TestMember } from '../member.ts';

export interface TestFront extends TestMember {
  readonly url: string;
}

export interface FrontOptions {
  readonly access?: Partial<OriginOptions>;
  readonly logger?: Logger;
  readonly gatewayEnabled?: boolean;
  readonly maxRequestBytes?: number;
  readonly maxStreams?: number;
  readonly streamLimits?: NonNullable<GrpcServerOptions['streamLimits']>;
  readonly callLimits?: NonNullable<GrpcServerOptions['callLimits']>;
  readonly maxReceivedBytes?: number;
  readonly bodyMs?: number;
  readonly keepalive?: NonNullable<GrpcServerOptions['keepalive']>;
  readonly cancellationRate?: NonNullable<GrpcServerOptions['cancellationRate']>;
  readonly heldLimits?: Partial<UnreadResponseLimits>;
  /** Mutual TLS; in the clear without. */
  readonly authority?: TestAuthority;
  readonly audit?: AuditSink;
  /** --metrics=extensive */
  readonly extensive?: boolean;
}

async function tlsOf(t: ExecutionContext, authority: TestAuthority | undefined) {
  if (authority === undefined) return {};
  const folder = temporaryFolder(t);
  const files = { ca: join(folder, 'ca.crt'), cert: join(folder, 'server.crt'), key: join(folder, 'server.key') };
  const { ca, cert, key } = await authority.server();
  await Promise.all([writeFile(files.ca, ca), writeFile(files.cert, cert), writeFile(files.key, key)]);
  const material = new TlsMaterial(files, { logger: silentLogger });
  t.teardown(() => material.close());
  return { tls: { material, requireClientCertificate: true } };
}

/** A member's client port as it is outside of tests: gRPC and HTTP/1.1 behind one listener. */
export async function startFront(t: ExecutionContext, options: FrontOptions = {}): Promise<TestFront> {
  const member = await startMember(t, options.authority);
  member.state.audit = options.audit;
  Object.defineProperty(member.state.metrics, 'extensive', { value: options.extensive ?? false });
  // The member's own front has counted itself among them.
  member.state.metrics.methods.clear();
  const front = new GrpcServer({
    state: member.state,
    logger: silentLogger,
    maxRequestBytes: 1024 ** 2,
    ...options,
    access: { ...allowAllOrigins, clientCertAuth: options.authority !== undefined, ...options.access },
  });
  const listener = await Listener.open({
    address: parseAddress(`${options.authority ? 'https' : 'http'}://127.0.0.1:0`),
    ...(await tlsOf(t, options.authority)),
    serveHttp2: (socket, transport) => front.serve(socket, transport),
    settings: front.settings,
    serveHttp1: front.serveHttp1,
    logger: silentLogger,
    limits: { requestMs: 0, graceMs: 0 },
  });
  t.teardown(async () => {
    await front.close(0);
    await listener.close();
  });
  return { ...member, front, url: listener.address.text };
}

export interface JsonAnswer {
  readonly status: number;
  readonly type: string | null;
  readonly body: unknown;
}

/** POSTs and reads JSON; a text that is none stays a text. */
export async function post(url: string, body: unknown, headers: Record<string, string> = {}): Promise<JsonAnswer> {
  const response = await fetch(url, {
    method: 'POST',
    body: typeof body === 'string' ? body : JSON.stringify(body),
    headers: { connection: 'close', ...headers },
  });
  const text = await response.text();
  let json: unknown = text;
  try {
    json = JSON.parse(text);
  } catch {
    // as it is
  }
  return { status: response.status, type: response.headers.get('content-type'), body: json };
}
