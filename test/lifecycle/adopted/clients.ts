// What real clients can do, as etcdctl and curl show it.
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { type Credentials, describeResponse, etcdctlWithRetries } from '../etcdctl.ts';
import { execute, type Output } from '../processes.ts';
import { Violation } from '../violation.ts';
import { thisMachine } from './hand-made.ts';
import type { Setup } from './setup.ts';

/** Files that a user was given once, and keeps for good. */
export interface Client {
  readonly user: string;
  /** Names it in violations. */
  readonly label: string;
  /** `existing`: older than the adoption. */
  readonly origin: 'kit' | 'existing';
  readonly protocol: Setup['client'];
  readonly serial: string;
  /** The keys that its user's first role is for. */
  readonly ownPrefix: string;
  credentials: Credentials;
  /** Set when its user is removed. It stays set if the name is used again. */
  isRemoved: boolean;
}

/** What a client can do at one member. */
export interface Access {
  /** Whether the member accepts its TLS connection. */
  readonly connects: boolean;
  /** Those of `prefixesOf` that it can write to. */
  readonly prefixes: readonly string[];
}

export const sharedPrefix = '/shared/';
export const prefixesOf = ({ ownPrefix }: Client): string[] => [ownPrefix, sharedPrefix];

export const normalSerial = (serial: string): string => serial.toLowerCase().replace(/^0+/, '');

export const serialOf = async (certificate: string): Promise<string> =>
  normalSerial(new X509Certificate(await readFile(certificate)).serialNumber);

export function withoutPassword({ login: _, ...credentials }: Credentials): Credentials {
  return credentials;
}

const maxAttempts = 5;
const curlTimedOut = 28;

function curl({ ca, certificate, key }: Credentials, url: string, ...options: readonly string[]): Promise<Output> {
  const files = ['--cacert', ca, '--cert', certificate, '--key', key];
  const general = ['--silent', '--show-error', '--noproxy', '*', '--max-time', '10'];
  return execute(['curl', [...general, ...files, ...options, url]]);
}

/** etcdctl would report a rejected certificate only after its timeout. */
async function connects(credentials: Credentials, endpoint: string): Promise<boolean> {
  const { code, stderr } = await curl(credentials, `${endpoint}/version`);
  if (code === curlTimedOut) throw new Error(`${endpoint} does not respond: ${stderr}`);
  return code === 0;
}

async function writesOverGrpc(credentials: Credentials, endpoint: string, key: string): Promise<boolean> {
  const response = await etcdctlWithRetries(thisMachine, { ...credentials, endpoints: [endpoint] }, ['put', key, 'x']);
  if (response.outcome === 'unavailable') throw new Violation('access', `${endpoint}: ${describeResponse(response)}`);
  return response.outcome === 'allowed';
}

const deniedOverHttp = /permission denied|user name|authentication failed|CommonName of client/;

async function writesOverHttp(credentials: Credentials, endpoint: string, key: string): Promise<boolean> {
  const post = async (path: string, body: object, ...options: readonly string[]): Promise<string> =>
    (await curl(credentials, `${endpoint}/v3/${path}`, '--data', JSON.stringify(body), ...options)).stdout;
  const [name, password] = credentials.login?.split(':') ?? [];
  let response = '';
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const signedIn = name === undefined ? '' : await post('auth/authenticate', { name, password });
    if (deniedOverHttp.test(signedIn)) return false;
    const token = /"token":"([^"]+)"/.exec(signedIn)?.[1];
    const header = token === undefined ? [] : ['--header', `Authorization: ${token}`];
    response = await post('kv/put', { key: btoa(key), value: btoa('x') }, ...header);
    if (response.includes('"revision"')) return true;
    if (deniedOverHttp.test(response)) return false;
    await delay(500);
  }
  throw new Violation('access', `${endpoint} over HTTP: ${response}`);
}

export async function accessOf(client: Client, endpoint: string, credentials = client.credentials): Promise<Access> {
  if (!(await connects(credentials, endpoint))) return { connects: false, prefixes: [] };
  const writes = client.protocol === 'http' ? writesOverHttp : writesOverGrpc;
  const prefixes: string[] = [];
  for (const prefix of prefixesOf(client))
    if (await writes(credentials, endpoint, `${prefix}tried`)) prefixes.push(prefix);
  return { connects: true, prefixes };
}

/** The serial numbers in a CRL, as openssl reads them. None if the file is missing. */
export async function revokedIn(list: string): Promise<string[]> {
  const { stdout } = await execute(['openssl', ['crl', '-inform', 'DER', '-in', list, '-noout', '-text']]);
  return [...stdout.matchAll(/Serial Number: (\w+)/g)].map(([, serial = '']) => normalSerial(serial));
}
