// A reverse proxy in front of the portal that loses responses and repeats requests.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, request } from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { localCertificate } from '../company-ca.ts';

/** The portal gets two copies of each request for the route, at once. */
export interface Fault {
  /** As in the portal's table of routes. */
  readonly route: string;
  /** What the browser gets: nothing, only the headers and one byte, or the later of the two responses. */
  response: 'lost' | 'cut' | 'delivered';
  /** The status of each of the portal's responses. */
  readonly statuses: number[];
}

export interface FaultyProxy {
  readonly url: string;
  /** It lasts until the test clears it, because Chromium itself repeats some requests. */
  fault: Fault | undefined;
  /** The routes of all requests so far. */
  readonly seen: Set<string>;
}

export const routeOf = (method: string | undefined, url: string): string =>
  `${method} ${new URL(url, 'https://localhost').pathname.replace(/^\/join\/[\w-]+/, '/join/*')}`;

export async function faultyProxy(t: ExecutionContext, upstream: string): Promise<FaultyProxy> {
  const { certificate, key } = localCertificate(temporaryFolder(t), 'proxy');
  const port = await freePort();
  const proxy: FaultyProxy = { url: `https://localhost:${port}`, fault: undefined, seen: new Set() };

  async function forward({ method, url = '/', headers }: IncomingMessage, body: Buffer) {
    const call = request(new URL(url, upstream), { method, headers, rejectUnauthorized: false });
    const [reply] = (await once(call.end(body), 'response')) as [IncomingMessage];
    return { status: reply.statusCode ?? 502, headers: reply.headers, body: await buffer(reply) };
  }

  async function handle(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const route = routeOf(message.method, message.url ?? '/');
    proxy.seen.add(route);
    const fault = proxy.fault?.route === route ? proxy.fault : undefined;
    const body = await buffer(message);
    const replies: Awaited<ReturnType<typeof forward>>[] = [];
    const send = async () => replies.unshift(await forward(message, body));
    await Promise.all(fault === undefined ? [send()] : [send(), send()]);
    fault?.statuses.push(...replies.map(({ status }) => status));
    const [reply] = replies;
    if (reply === undefined || fault?.response === 'lost') return void response.destroy();
    response.writeHead(reply.status, reply.headers);
    if (fault?.response === 'cut') response.write(reply.body.subarray(0, 1), () => response.socket?.end());
    else response.end(reply.body);
  }

  const server = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, (message, response) => {
    handle(message, response).catch(() => response.destroy());
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  t.teardown(() => {
    server.close();
    server.closeAllConnections();
  });
  return proxy;
}
