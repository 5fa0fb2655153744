// Keeps a Node.js process from contacting other machines. Commands probe the hosts of a plan, and many tests' plans
// have example addresses, which may belong to real machines in a contributor's network.
//
// Importing this module installs the guard. It imports only from Node.js, so that `guardNetwork` can pass it on as text.

import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { BlockList, isIP, isIPv6, type LookupFunction, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');

/** Returns a function that tells whether an address is in a subnet. */
function subnet(network: string, prefix: number): (address: string) => boolean {
  const list = new BlockList();
  list.addSubnet(network, prefix, familyOf(network));
  return (address) => list.check(address, familyOf(address));
}

const localNetworks = [subnet('127.0.0.0', 8), subnet('0.0.0.0', 32), subnet('::', 127)];

const testNetworks = [
  // Booted servers: test/servers/containers.sh.
  subnet('10.78.0.0', 15),
  subnet('fd78::', 64),
  // Links between the network namespaces of tests. The range is reserved for tests by RFC 2544.
  subnet('198.18.0.0', 15),
];

/** From outside a test's network, its addresses would be sent to the default route. */
function isOwnAddress(address: string): boolean {
  if (localNetworks.some((contains) => contains(address))) return true;
  const ownAddresses = Object.values(networkInterfaces()).flatMap((list = []) => list.map((each) => each.address));
  return (
    ownAddresses.includes(address) || testNetworks.some((contains) => contains(address) && ownAddresses.some(contains))
  );
}

/** The addresses of a name according to /etc/hosts. Any other name would be sent to a DNS server. */
function listedAddresses(name: string): readonly string[] {
  const lines = readFileSync('/etc/hosts', 'utf8').toLowerCase().replace(/#.*/g, '').split('\n');
  const entries = lines.map((line) => line.trim().split(/\s+/));
  return entries.flatMap(([address = '', ...names]) => (names.includes(name.toLowerCase()) ? address : []));
}

function isOwnHost(host: string): boolean {
  if (host === 'localhost') return true;
  const addresses = isIP(host) ? [host] : listedAddresses(host);
  return addresses.length > 0 && addresses.every(isOwnAddress);
}

/** The error that a machine without a network would report. */
function errorFor(host: string, port?: number): Error {
  const [syscall, code, target] = isIP(host)
    ? ['connect', 'ENETUNREACH', `${host}:${port}`]
    : ['getaddrinfo', 'EAI_AGAIN', host];
  return Object.assign(new Error(`${syscall} ${code} ${target}`), { syscall, code });
}

interface Destination {
  readonly host?: string;
  readonly port?: number;
  /** That of a Unix socket. */
  readonly path?: string;
}

/** Reads the arguments of `socket.connect`. `net.connect` passes them as one array. */
function connectArguments(args: readonly unknown[]): { options: Destination; listener?: () => void } {
  const [first, second, third] = args.flat();
  const options = typeof first === 'object' ? first : { port: first, host: typeof second === 'string' ? second : '' };
  const listener = [second, third].find((arg) => typeof arg === 'function');
  return { options, listener } as ReturnType<typeof connectArguments>;
}

/** A refused connection fails in its `lookup`, so that the socket goes through the same states as without a network. */
function guardConnections(): void {
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    const { options, listener } = connectArguments(args);
    const { host, port, path } = options;
    if (path || !host || isOwnHost(host)) return Reflect.apply(connect, this, args);
    const lookup: LookupFunction = (_name, _options, done) => setImmediate(done, errorFor(host, port), '');
    return Reflect.apply(connect, this, [{ port, host: 'refused', lookup }, listener]);
  };
}

function guardLookups(): void {
  const { lookup } = dns.promises;
  dns.promises.lookup = ((name: string, options: dns.LookupOptions) =>
    isIP(name) || isOwnHost(name) ? lookup(name, options) : Promise.reject(errorFor(name))) as typeof lookup;
  // All other queries go to a port on which nothing listens.
  dns.setServers(['127.0.0.1:9']);
  syncBuiltinESMExports();
}

guardConnections();
guardLookups();
