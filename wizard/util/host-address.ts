import { BlockList, isIP } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

function isInNetwork(host: string, { address, cidr }: NetworkInterfaceInfo): boolean {
  if (cidr === null || isIP(host) !== isIP(address)) return false;
  const family = isIP(host) === 4 ? 'ipv4' : 'ipv6';
  const network = new BlockList();
  network.addSubnet(address, Number(cidr.split('/')[1]), family);
  return network.check(host, family);
}

/**
 * This machine's externally reachable address, preferably in the network of `neighbour`, or else IPv4; undefined if it
 * has none.
 */
export function detectHostAddress(neighbour = ''): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const others = all.filter(({ internal, address }) => !internal && !address.toLowerCase().startsWith('fe80:'));
  const near = others.find((each) => isInNetwork(neighbour, each));
  return (near ?? others.find(({ family }) => family === 'IPv4') ?? others[0])?.address;
}
