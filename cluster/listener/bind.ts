import type { AddressInfo, Server } from 'node:net';
import type { Address } from '../address.ts';
import { ClusterError } from '../errors.ts';
import { findPortOwner } from './port-holder.ts';

/**
 * Binds the server to an address and returns the port. As in etcd, `localhost` means 127.0.0.1, and 0.0.0.0 means all
 * addresses of this machine, including IPv6.
 */
export async function bind(server: Server, address: Address): Promise<number> {
  const all = address.host === '0.0.0.0'; // Without a host, Node.js takes :: where the system has IPv6.
  const host = address.host === 'localhost' ? '127.0.0.1' : address.host;
  try {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ ...(all ? {} : { host }), port: address.port, backlog: 1024 }, () => {
        server.off('error', reject);
        resolve();
      });
    });
  } catch (error) {
    throw await refusal(address, error as NodeJS.ErrnoException);
  }
  return (server.address() as AddressInfo).port;
}

async function refusal(address: Address, cause: NodeJS.ErrnoException): Promise<ClusterError> {
  const { text: url, port, host } = address;
  if (cause.code === 'EADDRINUSE') {
    const holder = await findPortOwner(port);
    const by = holder === undefined ? 'another process' : holder;
    const hint = 'stop that process, or use another port for this member';
    return new ClusterError('address-in-use', `${url} is in use by ${by}`, { url, holder, hint, cause });
  }
  const hint =
    cause.code === 'EADDRNOTAVAIL'
      ? `${host} is not an address of this machine`
      : cause.code === 'EACCES'
        ? 'only root may use ports below 1024'
        : undefined;
  const details = { url, code: cause.code };
  const message = `cannot listen on ${url}: ${cause.message}`;
  return new ClusterError('flag-refused', message, { ...details, hint, cause });
}
