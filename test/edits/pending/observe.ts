// What commands can change, without random values, times and the order of lists.

import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { parse, stringify } from 'yaml';
import { EtcdClient } from '#cluster';
import { formatPermissions } from '../../../wizard/access/format-keys.ts';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { activeGrants } from '../../../wizard/access/history/grants.ts';
import { readAccess } from '../../../wizard/access/live.ts';
import { effectiveUserPermissions } from '../../../wizard/access/users-and-roles.ts';
import { acceptsConnections } from '../../../wizard/members/client/health.ts';
import { readTree } from '../../lifecycle/processes.ts';
import type { Cluster } from '../cluster.ts';

/** Values by subject, such as `store user ann` or `users/ann/README.md`. */
export type Observation = ReadonlyMap<string, string>;

type Entry = readonly [subject: string, value: string];

async function readStore({ dir, members }: Cluster): Promise<Entry[]> {
  const read = (file: string): Promise<string> => readFile(join(dir, 'users/root', file), 'utf8');
  const client = EtcdClient.connect({
    endpoints: members.map(({ host, clientPort }) => `https://${host}:${clientPort}`),
    tls: { ca: await read('ca.crt'), cert: await read('root.crt'), key: await read('root.key') },
  });
  const access = await readAccess(client, AbortSignal.timeout(60_000)).finally(() => client.close());
  return [
    ...[...access.users].flatMap(([name, roles]): Entry[] => [
      [`store user ${name} roles`, roles.join('\n')],
      [`store user ${name} access`, formatPermissions(effectiveUserPermissions(access, name)).join('\n')],
    ]),
    ...[...access.roles].map(([name, permissions]): Entry => [`store role ${name}`, JSON.stringify(permissions)]),
  ];
}

/** The portal and the hosts enforce the dates in the history. */
async function readEndDates({ dir }: Cluster): Promise<Entry[]> {
  const grants = activeGrants(await openHistoryFile(dir).read());
  return grants.flatMap(({ user, role, until }) => (until ? [[`store user ${user} end of ${role}`, until]] : []));
}

const sortLines = (text: string): string => text.split(/,?\n/).sort().join('\n');

function describeCertificate(path: string, content: Buffer): Entry[] {
  const { subject, subjectAltName, publicKey, validFrom, validTo } = new X509Certificate(content);
  const days = Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 86_400_000);
  return [
    [`${path} names`, `${subject} ${subjectAltName}`],
    [`${path} key type`, `${publicKey.asymmetricKeyType} ${publicKey.asymmetricKeyDetails?.namedCurve}`],
    [`${path} days`, String(days)],
  ];
}

function describeInitialAccess(path: string, content: Buffer): Entry[] {
  const access = JSON.parse(content.toString(), (key, value) => (key === 'passwordHash' ? value !== '' : value));
  const entries = (kind: string, list: readonly { readonly name: string }[]): Entry[] =>
    list.map((each) => [`${path} ${kind} ${each.name}`, sortLines(JSON.stringify(each, undefined, 1))]);
  return [...entries('user', access.users), ...entries('role', access.roles)];
}

function describeRecord(content: Buffer): Entry[] {
  return [['applied.yaml', stringify(parse(content.toString()), { sortMapEntries: true })]];
}

/** These have times or random values throughout, or are what differs on purpose. */
const skipped =
  /\/(quorate\.yaml|state\.json|history\.jsonl|data|portal-state|retired|issued|[^/]*\.(mdb|mdb-lock|log))$/;

/** Follows one sequence of commands. A file with random content is described by how often it has changed. */
export class Observer {
  readonly #cluster: Cluster;
  readonly #versions = new Map<string, { content: Buffer; count: number; entries: readonly Entry[] }>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async observe(): Promise<Observation> {
    const { dir } = this.#cluster;
    const files = [...(await readTree(dir, skipped))];
    const isRunning = await acceptsConnections(this.#cluster.member('m1'), 5_000);
    return new Map([
      ...files.flatMap(([path, content]) =>
        this.#describe(relative(dir, path).replace(/\d{8}T\d{6}Z/, 'TIME'), content),
      ),
      ...(await readEndDates(this.#cluster)),
      ...(isRunning ? await readStore(this.#cluster) : []),
    ]);
  }

  #describe(path: string, content: Buffer): readonly Entry[] {
    const last = this.#versions.get(path);
    if (last?.content.equals(content)) return last.entries;
    const count = (last?.count ?? 0) + 1;
    const entries = describeFile(path, content, count);
    this.#versions.set(path, { content, count, entries });
    return entries;
  }
}

function describeFile(path: string, content: Buffer, count: number): Entry[] {
  const version: Entry = [path, `version ${count}`];
  if (path === 'applied.yaml') return describeRecord(content);
  if (path.endsWith('.crt')) return [version, ...describeCertificate(path, content)];
  if (path.endsWith('.copy'))
    return [[path, `${content.toString('latin1').match(/^-> X25519 /gm)?.length} recipients`]];
  if (/^run\/(\w[\w-]*\.out|saved-snapshots|named-snapshots\.json|access-in-store|portal-process\.json)$/.test(path))
    return [];
  if (/\.(key|der|crl|password|pid|started|db|csr)$|^run\/end-dates\.json$/.test(path)) return [version];
  if (path.endsWith('initial-access.json')) return describeInitialAccess(path, content);
  return [[path, sortLines(content.toString().replace(/(?<=^ *password:|vector\(time\(\)\) >) .*/gm, ''))]];
}

function linesOnlyIn(one: string | undefined, other = ''): string {
  const others = other.split('\n');
  return JSON.stringify(one?.split('\n').filter((line) => !others.includes(line))) ?? 'nothing';
}

export function describeDifferences(found: Observation, wanted: Observation = new Map()): Entry[] {
  return [...new Set([...found.keys(), ...wanted.keys()])].flatMap((subject): Entry[] => {
    const [is, should] = [found.get(subject), wanted.get(subject)];
    return is === should ? [] : [[subject, `has ${linesOnlyIn(is, should)} instead of ${linesOnlyIn(should, is)}`]];
  });
}
