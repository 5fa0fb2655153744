// A cluster with a given number of users, and with the roles, revoked certificates and history that come with them.

import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { dayMs, openAuthority, renewRevocationList } from '#pki';
import { newSerial } from '../../pki/ledger/serials.ts';
import type { NewAccessEvent } from '../../wizard/access/history/events.ts';
import { openHistoryFile } from '../../wizard/access/history/file.ts';
import type { EngineName } from '../clusters.ts';
import { type Cost, costOfRun } from './cost.ts';

export interface Population {
  /** The dist/bundle/main.js of the build that is measured. */
  readonly program: string;
  readonly dir: string;
  readonly engine: EngineName;
  readonly members: number;
  readonly users: number;
  readonly rolesEach: number;
  /** Lets a second cluster run at the same time. */
  readonly portOffset?: number;
}

export const basePort = 24_600;
const usersPerRole = 10;
const revocationsPerUser = 1.5;
/** Each is a grant and its revocation. */
const earlierGrantsPerUser = 4;

const numbered = <Item>(count: number, itemOf: (n: number) => Item): Item[] =>
  Array.from({ length: count }, (_, n) => itemOf(n));

export const runCommand = ({ program, dir }: Population, line: string): ReturnType<typeof costOfRun> =>
  costOfRun([process.execPath, program, ...line.split(' '), '--dir', dir]);

/** The options with which etcdctl connects as root. */
export const etcdctlOptions = ({ dir, members, portOffset = 0 }: Population): string[] => [
  `--endpoints=${numbered(members, (n) => `https://127.0.0.1:${basePort + portOffset + 10 * n}`).join()}`,
  `--cacert=${join(dir, 'users/root/ca.crt')}`,
  `--cert=${join(dir, 'users/root/root.crt')}`,
  `--key=${join(dir, 'users/root/root.key')}`,
];

function planOf({ engine, members, users, rolesEach, portOffset = 0 }: Population): object {
  const roles = Math.max(rolesEach, Math.ceil(users / usersPerRole));
  return {
    version: 1,
    cluster: { name: 'bench', engine, run: 'local' },
    members: numbered(members, (n) => {
      const clientPort = basePort + portOffset + 10 * n;
      return { name: `m${n + 1}`, host: '127.0.0.1', clientPort, peerPort: clientPort + 1 };
    }),
    access: {
      roles: numbered(roles, (n) => ({
        name: `team${n}`,
        permissions: [{ access: 'readwrite', prefix: `/team${n}/` }],
      })),
      users: numbered(users, (n) => ({
        name: `user${n}`,
        roles: numbered(rolesEach, (k) => `team${(n + k) % roles}`),
      })),
    },
  };
}

export function initialize(population: Population): Promise<Cost> {
  const answers = `${population.dir}.yaml`;
  writeFileSync(answers, stringify(planOf(population)));
  return runCommand(population, `init --yes --answers ${answers}`);
}

/** The revoked certificates are rows of the ledger, with root's certificate as their content. */
async function addRevocations({ dir, users }: Population, now: Date): Promise<void> {
  const folder = join(dir, 'pki');
  const authority = await openAuthority(folder);
  const der = new X509Certificate(readFileSync(join(dir, 'users/root/root.crt'))).raw;
  const period = { notBefore: now.toISOString(), notAfter: new Date(+now + 300 * dayMs).toISOString() };
  const entries = numbered(Math.round(users * revocationsPerUser), (n) => ({
    serial: newSerial(now),
    profile: 'client',
    subject: `former${n}`,
    names: [],
    fingerprint: '0'.repeat(64),
    ...period,
  }));
  await authority.ledger.adoptAll(
    entries.map((entry) => ({ entry, der })),
    now,
  );
  await authority.ledger.revoke(
    entries.map(({ serial }) => serial),
    'superseded',
    now,
  );
  await renewRevocationList({ authority, folder, now });
  await authority.close();
}

async function addHistory({ dir, users }: Population, now: Date): Promise<void> {
  const eventsOf = (user: string): NewAccessEvent[] =>
    numbered(2 * earlierGrantsPerUser, (n) => {
      const kind = n % 2 === 0 ? 'granted' : 'revoked';
      return { kind, user, by: 'admin', role: 'root', source: 'plan' };
    });
  await openHistoryFile(dir).record(numbered(users, (n) => eventsOf(`user${n}`)).flat(), now);
}

/** Adds what years of use leave in DIR. */
export async function addPast(population: Population): Promise<void> {
  await addRevocations(population, new Date());
  await addHistory(population, new Date());
  await runCommand(population, 'apply --live --yes');
}
