import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { digestOf, sharedEntries } from '../../../../wizard/members/packaging/dir-contents.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';

const entriesBelow = (dir: string) => readdirSync(dir, { recursive: true, withFileTypes: true });

function addMacMetadata(dir: string): void {
  for (const entry of entriesBelow(dir).filter(({ name }) => !name.startsWith('.'))) {
    writeFileSync(join(entry.parentPath, `._${entry.name}`), 'attributes');
    if (entry.isDirectory()) writeFileSync(join(entry.parentPath, entry.name, '.DS_Store'), 'icons');
  }
}

function addArchives(dir: string): void {
  for (const entry of entriesBelow(dir))
    if (entry.isDirectory()) writeFileSync(join(entry.parentPath, `${entry.name}.tar.gz`), 'archive');
}

test('commands work with stray files in every folder of DIR', async (t) => {
  const cluster = await appliedCluster(t);
  const commands = [
    'plan',
    'apply --yes',
    'up --detach',
    'user add ann --role writer --yes',
    'cert issue server web',
    'cert verify',
    `cert export web --format fullchain --out ${cluster.at('../web.pem')}`,
    'cert renew --all --yes',
    'user remove app --yes',
    'cert rotate-ca --yes',
    'cert renew --yes',
    'cert rotate-ca --finish --yes',
    'cert list',
    'upkeep',
    'status',
    'doctor',
    'down',
    'recover --yes',
  ];
  for (const command of commands) {
    addArchives(cluster.dir);
    addMacMetadata(cluster.dir);
    const { code, stdout, stderr } = await cluster.run(command.split(' '));
    t.is(code, 0, `${command}\n${stdout}${stderr}`);
    t.notRegex(stdout + stderr, /DS_Store|\._|tar\.gz/, command);
  }
});

test('browsing DIR on a Mac is no change that other administrators need', async (t) => {
  const { dir } = await appliedCluster(t);
  const before = await digestOf(await sharedEntries(dir));
  addMacMetadata(dir);
  t.is(await digestOf(await sharedEntries(dir)), before);
});
