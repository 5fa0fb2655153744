// Measures the commands that read users and their history, after a year in which invited users have renewed every day.

import { spawn } from 'node:child_process';
import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { dayMs } from '#pki';
import { newSerial } from '../pki/ledger/serials.ts';
import type { NewAccessEvent } from '../wizard/access/history/events.ts';
import { openHistoryFile } from '../wizard/access/history/file.ts';
import { journalFolderIn } from '../wizard/access/records/journal.ts';
import { withDirLedger } from '../wizard/dir/authority.ts';
import { issueUserCertificate } from '../wizard/portal/issuing.ts';
import { Portal } from '../wizard/portal/server/portal.ts';
import { mapConcurrent } from '../wizard/util/concurrent.ts';
import { type Cluster, quorate } from './clusters.ts';
import { median } from './figures.ts';
import { run, secondsOf } from './processes.ts';
import { measure, type Section, sectionOf } from './section.ts';

const days = 365;
const validDays = 7;

const command = (dir: string, ...args: readonly string[]) => run(process.execPath, [quorate, ...args, '--dir', dir]);

/**
 * The portal issues the certificates that are still valid, all today: its CA is new. The expired ones are only rows of
 * the ledger, with one of them as content.
 */
async function recordYear(dir: string, names: readonly string[]): Promise<void> {
  const now = new Date();
  const portal = await Portal.open({
    folder: join(dir, 'portal'),
    journalFolder: journalFolderIn(dir),
    now: () => now,
    log: () => {},
  });
  const connection = await portal.connection();
  portal.connection = async () => connection;
  const today = now.getTime();
  const events = [] as NewAccessEvent[];
  const keys = names.map(() => createPublicKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey));
  for (let age = validDays - 1; age >= 0; age -= 1) {
    await mapConcurrent([...keys.entries()], async ([n, key]) => {
      const issued = await issueUserCertificate(
        portal,
        { name: `u${n}`, at: now.toISOString(), deviceName: 'laptop' },
        key,
      );
      await portal.register.record({ ...issued, signsRequests: true, trusts: [...portal.files.trusts] });
      if (age === 0)
        events.push({
          kind: 'device-added',
          user: issued.name,
          by: 'admin',
          device: issued.device,
          deviceName: 'laptop',
        });
    });
  }
  const der = Buffer.from(portal.register.issued[0]?.certificate.replace(/-.*-/g, '') ?? '', 'base64');
  await portal.close();
  await withDirLedger({ dir }, async (ledger) => {
    for (let age = days; age >= validDays; age -= 1) {
      const at = new Date(today - age * dayMs);
      const period = {
        notBefore: at.toISOString(),
        notAfter: new Date(at.getTime() + validDays * dayMs).toISOString(),
      };
      const entryOf = (subject: string) => ({
        serial: newSerial(at),
        profile: 'client',
        subject,
        names: [],
        fingerprint: '0'.repeat(64),
        ...period,
      });
      await ledger.adoptAll(
        names.map((name) => ({ entry: entryOf(name), der })),
        at,
      );
    }
  });
  // Each user was invited, and had another role twice.
  for (const kind of ['invited', 'granted', 'revoked', 'granted', 'revoked'] as const)
    events.push(...names.map((user) => ({ kind, user, by: 'admin', role: 'root', source: 'plan' as const })));
  await openHistoryFile(dir).record(events, now);
}

async function measureCluster({ dir, engine }: Cluster, users: number): Promise<Record<string, number>> {
  const names = Array.from({ length: users }, (_, n) => `u${n}`);
  const plan = join(dir, 'quorate.yaml');
  const lines = names.map((name) => `    - { name: ${name}, roles: [app-writer], key: portal }\n`).join('');
  writeFileSync(plan, readFileSync(plan, 'utf8').replace(/^ {4}- \{ name: backup/m, `${lines}$&`));
  appendFileSync(plan, `portal: { host: localhost, port: ${engine === 'etcd' ? 24_491 : 24_490}, graceDays: 30 }\n`);
  await command(dir, 'apply', '--yes');
  await recordYear(dir, names);
  const portal = spawn(process.execPath, [quorate, 'portal', '--dir', dir], { stdio: ['ignore', 'ignore', 'pipe'] });
  try {
    for await (const line of createInterface(portal.stderr)) if (line.includes(' is open')) break;
    const time = async (...args: readonly string[]): Promise<number> => {
      const seconds = [];
      for (let round = 0; round < 5; round += 1) seconds.push(await secondsOf(() => command(dir, ...args)));
      return median(seconds);
    };
    return {
      'user list, s': await time('user', 'list'),
      // It enters the week's certificates into the ledger.
      'first device list of the week, s': await secondsOf(() => command(dir, 'device', 'list')),
      'device list, s': await time('device', 'list'),
      'access history, s': await time('access', 'history'),
    };
  } finally {
    portal.kill();
    await once(portal, 'exit');
  }
}

export const measureHistory = async (clusters: readonly Cluster[], users: number): Promise<Section> =>
  sectionOf(
    await measure(clusters, 1, {
      [`${users} users, ${users * days} certificates`]: (cluster) => measureCluster(cluster, users),
    }),
  );
