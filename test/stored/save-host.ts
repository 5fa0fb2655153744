// Saves a host that a release has deployed, with its DIR, as an archive in test/stored/archives/. README.md has the
// command.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bootServers } from '../servers/boot.ts';
import { fakeTimeVariables, shiftServerClock } from '../servers/shifted-clock.ts';
import { execute } from '../support/programs.ts';
import { Teardowns } from '../support/teardowns.ts';
import { archiveOf, savedAt } from './site.ts';

const [release = '', bin = '', isInside] = process.argv.slice(2);
const folder = '/srv/demo';
const dir = join(folder, 'quorate');

/** The programs are left out, because each has a copy of Node.js. The clock's settings are not the release's. */
const packHost = `systemctl stop 'quorate*' && cd / && tar --sparse -cf /root/host.tar --exclude='opt/quorate*/*/*' \\
  --exclude=clock.conf --exclude=quorate-.service.d $(find etc opt usr/local/bin var/backups var/lib -name '*quorate*' -prune)`;

/** A release refuses to pack a Node.js that needs further libraries, and would count the preloaded libfaketime. */
const hideFakeTime = `--import=data:text/javascript,
  const { report } = process, get = report.getReport.bind(report);
  const omit = (all) => ({ ...all, sharedObjects: all.sharedObjects.filter((path) => !path.includes('faketime')) });
  Object.defineProperty(report, 'getReport', { value: () => omit(get()) });`;

async function save(teardowns: Teardowns): Promise<void> {
  const { servers, admin } = await bootServers(teardowns, 1);
  const [host] = servers;
  const daysAgo = Math.floor((Date.now() - savedAt.getTime()) / 86_400_000);
  await shiftServerClock(host, daysAgo);
  mkdirSync(dir, { recursive: true });
  writeFileSync(
    join(dir, 'quorate.yaml'),
    `version: 1
cluster: { name: demo, engine: included, run: systemd }
pki: { caDays: 36500 }
members: [{ name: m1, host: ${host.address} }]
${release === '0.1.0' ? '' : 'upkeep: { onHosts: true }\n'}`,
  );
  const clock = Object.entries(fakeTimeVariables(daysAgo)).map(([variable, value]) => `${variable}=${value}`);
  for (const line of ['deploy --yes', `kv put /saved ${release}`])
    await execute(...admin('env', ...clock, process.execPath, hideFakeTime, bin, ...line.split(' '), '--dir', dir));
  await host.run(packHost);
  const files = ['-C', folder, 'quorate', '-C', join(host.disk, 'root'), 'host.tar'];
  await execute('tar', ['--numeric-owner', '-czf', archiveOf(`${release}-host`), ...files]);
}

if (isInside === undefined) {
  const setUp = 'mount -t tmpfs none /srv && hostname workstation && exec "$@" inside';
  await execute('unshare', ['--mount', '--uts', 'sh', '-c', setUp, 'sh', process.execPath, ...process.argv.slice(1)]);
} else {
  const teardowns = new Teardowns();
  try {
    await save(teardowns);
  } finally {
    await teardowns.run();
  }
}
