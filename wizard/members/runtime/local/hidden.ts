// Starts local members where their clients do not find them: on a random port of the loopback address, with their
// usual TLS and auth. Their peer ports stay the same, so they form their cluster as usual.

import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { httpsUrl } from '../../../plan/address.ts';
import type { Member } from '../../../plan/plan.ts';
import { currentTransport, withTransport } from '../../client/transport.ts';
import type { LaunchCommand } from '../processes.ts';

const loopback = '127.0.0.1';

/** Returns the command with which a member starts inside `withHiddenMembers`. Undefined anywhere else. */
export function hiddenLaunch(name: string, command: LaunchCommand): LaunchCommand | undefined {
  const port = currentTransport().hiddenPorts?.get(name);
  if (port === undefined) return undefined;
  const { ETCD_LISTEN_CLIENT_HTTP_URLS, ...environment } = command.environment;
  return { ...command, environment: { ...environment, ETCD_LISTEN_CLIENT_URLS: httpsUrl(loopback, port) } };
}

async function choosePorts(members: readonly Member[]): Promise<ReadonlyMap<string, number>> {
  const ports = new Map<string, number>();
  await using servers = new AsyncDisposableStack();
  for (const { name } of members) {
    const server = servers.use(createServer());
    await once(server.listen(0, loopback), 'listening');
    ports.set(name, (server.address() as AddressInfo).port);
  }
  return ports;
}

function forwardTo(port: number): Server {
  return createServer((socket) => {
    socket.unref();
    pipeline(socket, connect(port, loopback).setNoDelay().unref(), socket, () => {});
  });
}

/**
 * Hides the members that `work` starts, and sends its requests to their hidden ports. `work` has to stop them again.
 * They are marked as stopping from the beginning, so the next start also stops those of a killed command.
 */
export async function withHiddenMembers<Result>(
  members: readonly Member[],
  work: () => Promise<Result>,
): Promise<Result> {
  const ports = await choosePorts(members);
  await using cleanup = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  cleanup.defer(() => rm(folder, { recursive: true, force: true }));
  const sockets = new Map<string, string>();
  for (const { name, host, clientPort } of members) {
    const path = join(folder, String(sockets.size));
    const server = cleanup.adopt(forwardTo(ports.get(name) ?? 0), (each) => void each.close());
    await once(server.listen(path), 'listening');
    sockets.set(`${host} ${clientPort}`, path);
  }
  const outer = currentTransport();
  const socketFor = async (host: string, port: number) => sockets.get(`${host} ${port}`) ?? outer.socketFor(host, port);
  return await withTransport({ debug: outer.debug, socketFor, hiddenPorts: ports }, work);
}
