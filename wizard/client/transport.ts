// How the running command reaches members: directly, or through the sockets of a tunnel.

import { AsyncLocalStorage } from 'node:async_hooks';
import { connect } from 'node:net';

export interface CommandTransport {
  /** The Unix socket that leads to this port; undefined to connect directly. */
  socketFor(host: string, port: number): Promise<string | undefined>;
  /** Prints a line for `--debug`. */
  readonly debug?: ((text: string) => void) | undefined;
}

const direct: CommandTransport = { socketFor: async () => undefined };
const current = new AsyncLocalStorage<CommandTransport>();

export const withTransport = <Result>(transport: CommandTransport, work: () => Result): Result =>
  current.run(transport, work);

export const currentTransport = (): CommandTransport => current.getStore() ?? direct;

/** The option of node:http and node:https that sends a request for this port through its tunnel, if it has one. */
export async function tunnelOption(host: string, port: number): Promise<{ readonly socketPath?: string }> {
  const socketPath = await currentTransport().socketFor(host, port);
  return socketPath === undefined ? {} : { socketPath };
}

/** Opens a connection and closes it again. */
export const tryConnect = (
  address: { readonly host: string; readonly port: number } | { readonly path: string },
  timeoutMs: number,
): Promise<'open' | 'failed'> =>
  new Promise((resolve) => {
    const socket = connect(address);
    const end = (result: 'open' | 'failed'): void => {
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(timeoutMs, () => end('failed'));
    socket.once('connect', () => end('open'));
    socket.once('error', () => end('failed'));
  });
