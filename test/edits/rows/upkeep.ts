import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { findEtcdutl } from '../../support/etcdctl.ts';
import { runHere } from '../../support/quorate.ts';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { responds } from '../observe.ts';
import type { Round, Topic } from '../row.ts';

async function newAdmin(name: string) {
  const identity = await generateIdentity();
  return { identity, entry: { name, key: await identityToRecipient(identity) } };
}

const ann = await newAdmin('ann');
const bob = await newAdmin('bob');
const cy = await newAdmin('cy');
const annsNextKey = await newAdmin('ann');

async function canDecrypt({ identity }: typeof ann, path: string): Promise<boolean> {
  const content = await readFile(path);
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  return decrypter.decrypt(content.subarray(content.indexOf('age-encryption.org'))).then(
    () => true,
    () => false,
  );
}

/** Checks the copies of DIR beside the backups and on every host. */
const opensCopies = (admin: typeof ann, expected: boolean) => async (cluster: Cluster) => {
  const onHosts = cluster.site.servers.map(({ disk }) => join(disk, 'var/backups/quorate/dir.copy'));
  for (const path of [cluster.file('saved/demo.copy'), ...onHosts])
    assert.equal(await canDecrypt(admin, path), expected, path);
};

const filesIn = async (folder: string, suffix: string): Promise<string[]> =>
  (await readdir(folder)).filter((name) => name.endsWith(suffix)).map((name) => join(folder, name));

const filesOnHosts = async ({ site }: Cluster, folder: string, suffix: string): Promise<string[]> =>
  (await Promise.all(site.servers.map(({ disk }) => filesIn(join(disk, folder), suffix)))).flat();

const timerIs = (state: string) => (cluster: Cluster) =>
  cluster.atEveryMember(async ({ name }) =>
    assert.equal(await cluster.onHost(name, 'systemctl is-active quorate-upkeep.timer || true'), `${state}\n`),
  );

const backups: Round = {
  rows: [
    { edits: [set('upkeep.onHosts', true)], only: 'local', outcome: 'refused', says: /onHosts.*upkeep --install/s },
    {
      // The folder has three backups, of which the latest is two hours old.
      edits: [
        set('upkeep.backups.folder', (cluster) => cluster.file('saved')),
        set('upkeep.backups.everyHours', 1),
        set('upkeep.backups.keep', 2),
      ],
      outcome: 'in effect',
      async check(cluster) {
        const saved = await filesIn(cluster.file('saved'), '.db');
        assert.equal(saved.length, 2);
        await cluster.shell(`${await findEtcdutl()} snapshot status ${saved.sort().at(-1)}`);
      },
    },
    {
      edits: [
        set('upkeep.backups.command', (cluster) => `cat > ${cluster.file('off-site')}/{name}`),
        set('upkeep.backups.encrypt', true),
      ],
      outcome: 'in effect',
      async check(cluster) {
        const [backup = ''] = await filesIn(cluster.file('off-site'), '.db.age');
        assert(await canDecrypt(ann, backup));
      },
    },
    {
      edits: [add('admins', ann.entry), add('admins', bob.entry)],
      outcome: 'in effect',
      check: opensCopies(bob, true),
    },
  ],
  followUp: (cluster) => cluster.quorate(['upkeep']),
};

const admins: Round = {
  rows: [
    // The other administrators do not get a refused plan.
    { edits: [remove('members', 'm3')], outcome: 'refused', says: /member remove m3/ },
    { edits: [add('admins', cy.entry), reorder('admins')], outcome: 'in effect', check: opensCopies(cy, true) },
    {
      edits: [remove('admins', 'bob')],
      outcome: 'in effect',
      warns: /rotate-ca --new-keys/,
      check: opensCopies(bob, false),
    },
    {
      edits: [set('admins[ann].key', annsNextKey.entry.key), rename('admins', 'ann', 'anna')],
      outcome: 'in effect',
      async check(cluster) {
        await opensCopies(annsNextKey, true)(cluster);
        await opensCopies(ann, false)(cluster);
      },
    },
  ],
};

const history: Round = {
  rows: [
    {
      edits: [set('upkeep.keepHistory', true)],
      only: 'local',
      outcome: 'after a restart',
      restarts: 'all',
      keeps: responds('app', { 'get /app/first --rev=2': 'allowed' }),
    },
  ],
  // Two days later, it would compact up to the revision of its first run.
  followUp: async ({ dir }) => assert.equal((await runHere(['upkeep', '--dir', dir], 2)).code, 0),
};

const onHosts: Round = {
  rows: [
    {
      edits: [set('upkeep.onHosts', true)],
      only: 'servers',
      outcome: 'after a restart',
      restarts: 'all',
      check: timerIs('active'),
    },
  ],
};

const hostSettings: Round = {
  rows: [
    {
      edits: [set('upkeep.backups.hostFolder', '/srv/saved')],
      only: 'servers',
      outcome: 'in effect',
      check: async (cluster) => assert.notDeepEqual(await filesOnHosts(cluster, 'srv/saved', '.db'), []),
    },
    {
      edits: [set('upkeep.backups.command', 'cat > /srv/off-site/{name}'), set('upkeep.backups.encrypt', false)],
      only: 'servers',
      outcome: 'in effect',
      check: async (cluster) => assert.notDeepEqual(await filesOnHosts(cluster, 'srv/off-site', '.db'), []),
    },
    {
      // These take hours to show, so this reads the file that the timers read.
      edits: [set('upkeep.keepHistory', true), set('upkeep.backups.everyHours', 6), set('upkeep.backups.keep', 5)],
      only: 'servers',
      outcome: 'in effect',
      check: (cluster) =>
        cluster.atEveryMember(async ({ name }) => {
          const settings = JSON.parse(await cluster.onHost(name, 'cat /etc/quorate/upkeep.json'));
          assert.deepEqual([settings.keepHistory, settings.backups.everyHours, settings.backups.keep], [true, 6, 5]);
        }),
    },
  ],
  followUp: (cluster) => cluster.atEveryMember(({ name }) => cluster.onHost(name, 'systemctl start quorate-upkeep')),
};

const offHosts: Round = {
  rows: [{ edits: [set('upkeep.onHosts', false)], only: 'servers', outcome: 'in effect', check: timerIs('inactive') }],
};

export const upkeepTopic: Topic = {
  title: 'upkeep and administrators',
  async prepare(cluster) {
    for (const parent of [cluster.file('.'), ...cluster.site.servers.map(({ disk }) => join(disk, 'srv'))])
      for (const folder of ['saved', 'off-site']) await mkdir(join(parent, folder));
    for (const hours of [2, 3, 4]) {
      const time = new Date(Date.now() - hours * 3_600_000).toISOString().replace(/[-:]|\.\d+/g, '');
      await writeFile(cluster.file(`saved/demo-${time}.db`), 'an earlier backup');
    }
  },
  initial: [],
  rounds: [backups, admins, history, onHosts, hostSettings, offHosts],
};
