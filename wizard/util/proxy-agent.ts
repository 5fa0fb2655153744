import { once } from 'node:events';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { HttpsProxyAgent } from 'https-proxy-agent';

/**
 * Gives a request its tunnel only after the TLS handshake. Node.js fails a request with "socket hang up" if its socket
 * has unread bytes at that moment, and a nearby server's first handshake message can arrive that early.
 */
export class ProxyAgent extends HttpsProxyAgent<string> {
  override async connect(...args: Parameters<HttpsProxyAgent<string>['connect']>): Promise<Socket> {
    const socket = await super.connect(...args);
    if (socket instanceof TLSSocket && args[1].secureEndpoint) await once(socket, 'secureConnect');
    return socket;
  }
}
