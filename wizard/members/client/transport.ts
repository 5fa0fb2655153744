// How the running command reaches members: directly or through the sockets of a tunnel, on connections that it reuses.

import { AsyncLocalStorage } from 'node:async_hooks';
import { connect } from 'node:net';
import type { ChannelPool } from '#cluster';

export interface CommandTransport {
  /** The Unix socket that leads to this port; undefined to connect directly. */
  socketFor(host: string, port: number): Promise<string | undefined>;
  /** The ports, by member name, on which local members start while their clients must not find them. */
  readonly hiddenPorts?: ReadonlyMap<string, number>;
  /** Prints a line for `--debug`. */
  readonly debug?: ((text: string) => void) | undefined;
}

interface CommandScope {
  readonly transport: CommandTransport;
  channels?: ChannelPool;
}

const direct: CommandTransport = { socketFor: async () => undefined };
const current = new AsyncLocalStorage<CommandScope>();

/** Runs a command. Its clients share their connections, which are closed when it ends. */
export const withTransport = <Result>(transport: CommandTransport, work: () => Promise<Result>): Promise<Result> =>
  current.run({ transport }, () => work().finally(dropConnections));

export const currentTransport = (): CommandTransport => current.getStore()?.transport ?? direct;

/**
 * The running command's connections; undefined outside of a command.
 * @param create - Comes from the caller, so that commands which contact no member do not load gRPC.
 */
export function commandChannels(create: () => ChannelPool): ChannelPool | undefined {
  const scope = current.getStore();
  if (scope !== undefined) scope.channels ??= create();
  return scope?.channels;
}

/**
 * Makes the command's next requests open new connections. Call it after changing a member, because an open connection
 * keeps working when the member would reject a new one, and a tunnel may hide that the member has closed it.
 */
export const dropConnections = (): void => current.getStore()?.channels?.clear();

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
