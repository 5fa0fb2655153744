// test/servers/recover.long.test.ts has the losses of hosts.

import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import test from 'ava';
import { dayMs } from '#pki';
import { readIdentityRole } from '../../../../wizard/access/identity.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { bothEngines } from '../../../support/engines.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { inKit } from '../../../support/shell.ts';

for (const engine of bothEngines) {
  const check = (engine === 'etcd' ? requires('etcd') : requires()).test;

  check(`a full store is reported, and recover makes it accept writes again: ${engine}`, async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine, keyType: 'ecdsa-p256' });
    cluster.writePlan((text) => text.replace('name: demo,', 'name: demo, settings: { quota-backend-bytes: 8000000 },'));
    await runOk('apply');
    await runOk('up -d');
    const client = rootClient(t, cluster);
    const fill = async (): Promise<void> => {
      for (let count = 0; count < 200; count += 1) await client.put('/app/large', randomBytes(500_000));
    };
    await client.put('/app/kept', 'value');
    await t.throwsAsync(fill, { code: 'no-space' });

    const status = await run('status');
    t.is(status.code, 1);
    t.regex(status.stderr, /alarm NOSPACE: .*\nhint: quorate recover/);
    await runOk('down');
    t.regex(await runOk('up -d'), /demo is running: started m1\nwarning: alarm NOSPACE: .*\nhint: quorate recover/);
    t.regex((await run('upkeep')).stderr, /the store is full.*\nhint: quorate recover/);
    for (const line of ['defrag', 'apply --live --yes'])
      t.regex(await runOk(line), /alarm NOSPACE: .*\nhint: quorate recover/);
    t.is((await run('recover --dry-run')).code, 2);
    t.regex((await run('recover')).stderr, /what may be lost: the history of keys[\s\S]*--yes confirms it/);
    t.is((await run('status')).code, 1);

    const [, saved] = /saved a snapshot: (.*)/.exec(await runOk('recover --yes')) ?? [];
    await runOk(`snapshot status ${saved}`);
    await runOk('kv put /app/new value');
    t.is(await runOk('kv get /app/kept'), '/app/kept\nvalue\n');
    t.regex(await runOk('recover'), /needs no recovery/);

    await runOk('kv put /app/new second');
    t.is((await run('compact 999999 --yes')).code, 64);
    t.is((await run('compact')).code, 64);
    const { revision } = JSON.parse((await run('compact --yes --json')).stdout);
    t.regex((await run(`kv get /app/new --rev ${revision - 1}`)).stderr, /compacted/);
    t.regex(await runOk('defrag'), /^https:\S+ +[\d.]+ MB freed\n$/);
    t.is((await runOk('logs m1 --lines 3')).split('\n').length, 4);

    // Above its quota, but no write has raised the alarm yet.
    for (let count = 0; count < 40; count += 1) await client.put('/app/large', randomBytes(100_000));
    await runOk('down');
    cluster.writePlan((text) => text.replace('8000000', '3000000'));
    await runOk('apply');
    t.regex(await runOk('recover --yes'), /has reached its quota.*accepts writes/s);
  });

  check(`a diverged member is replaced, and a lost majority is rebuilt from the survivor: ${engine}`, async (t) => {
    const { cluster, run, runOk } = await prepared(t, { engine, count: 3, keyType: 'ecdsa-p256' });
    // Two clusters with the same ids and the same number of writes, but different values.
    await runOk('up -d');
    await runOk(`snapshot save ${cluster.at('start.db')}`);
    await runOk('down');
    rmSync(cluster.at('data'), { recursive: true });
    await runOk(`snapshot restore ${cluster.at('start.db')}`);
    cpSync(cluster.at('data'), cluster.at('start'), { recursive: true });
    // Elections add log entries. Padding keeps m3's position after the right write, which it would otherwise replay.
    for (const [value, padding] of Object.entries({ wrong: 10, right: 30 })) {
      await runOk('down');
      if (value === 'right') cpSync(cluster.at('data/m3'), cluster.at('wrong'), { recursive: true });
      rmSync(cluster.at('data'), { recursive: true });
      cpSync(cluster.at('start'), cluster.at('data'), { recursive: true });
      await runOk('up -d');
      await runOk(`kv put /app/a ${value}`);
      const atM3 = rootClient(t, cluster, cluster.members.slice(2));
      for (let count = 0; count < padding; count += 1) await atM3.delete('/app/none');
    }
    await runOk('down');
    const store = engine === 'etcd' ? 'member/snap/db' : 'store/data.mdb';
    cpSync(cluster.at(`wrong/${store}`), cluster.at(`data/m3/${store}`));

    const said = await runOk('recover --yes');
    t.regex(said, /do not serve: m1, m2, m3[\s\S]*the data of m3 differs/);
    t.notRegex((await run('doctor')).stdout, /different hashes/);

    const before = (await rootClient(t, cluster).put('/app/b', 'last')).header;
    await runOk('down');
    for (const name of ['m1', 'm3']) rmSync(cluster.at(`data/${name}`), { recursive: true });
    t.regex(await runOk('recover --yes'), /these are left: m2[\s\S]*saved the data of m2/);
    await runOk('status');
    t.is(await runOk('kv get /app/ --prefix --as app'), '/app/a\nright\n/app/b\nlast\n');
    const after = (await rootClient(t, cluster).put('/app/c', 'next')).header;
    t.true(after.revision > before.revision + 1_000_000_000);
    t.is(after.clusterId, before.clusterId);
    t.true(after.term > before.term);
  });
}

requires('etcdctl').test(
  'recover refuses a bad backup without touching the data, and restores a good one',
  async (t) => {
    const { cluster, run, runOk } = await prepared(t, {});
    await runOk('up -d');
    await runOk('kv put /app/a old');
    // Only a backup without an identity, as 0.10.0 has saved them, is judged by its name.
    await rootClient(t, cluster).auth.roleDelete((await readIdentityRole(onDisk(cluster.dir))) ?? '');
    await runOk('upkeep');
    await runOk('kv put /app/a new');
    const [name = ''] = readdirSync(cluster.at('backups'));
    const good = readFileSync(cluster.at(`backups/${name}`));
    const tampered = Buffer.from(good);
    tampered.write('bad', good.indexOf('old'));
    for (const [file, content, expected] of [
      ['cut.db', good.subarray(0, good.length / 2), /cut\.db/],
      ['no-checksum.db', good.subarray(0, -32), /truncated.*\nhint: .*snapshot restore \S+ --skip-hash-check/],
      ['packed.db.gz', gzipSync(good), /is compressed\nhint: unpack it first: gzip -dc/],
      ['tampered.db', tampered, /SHA-256|checksum/],
      [name.replace('demo', 'other'), good, /a cluster other than demo/],
      [`${name}.age`, good, /add --identity/],
    ] as const) {
      writeFileSync(cluster.at(file), content);
      const { code, stderr } = await run(`recover --yes --backup ${cluster.at(file)}`);
      t.not(code, 0, file);
      t.regex(stderr, expected);
    }
    for (const line of ['--replace m9', '--drop m1', '--replace m1 m1', `--backup ${cluster.at('none')}`])
      t.not((await run(`recover --yes ${line}`)).code, 0, line);
    t.is(await runOk('kv get /app/a'), '/app/a\nnew\n');

    const unconfirmed = async () => (await run(`recover --backup ${cluster.at('backups')}`)).stderr;
    t.regex(await unconfirmed(), /the data of m1 \(revision \d+\) is newer than the backup.*--yes confirms it/s);

    await runOk('user remove app --yes');
    await runOk('down');
    t.regex(await unconfirmed(), /the data of m1 may be newer than the backup.*without --backup.*--yes confirms it/s);
    rmSync(cluster.at('data'), { recursive: true });
    t.notRegex(await unconfirmed(), /newer than the backup/);
    t.regex(await runOk('recover --yes'), /no member has usable data[\s\S]*all writes since that backup/);
    t.is(await runOk('kv get /app/a'), '/app/a\nold\n');
    t.is((await inKit(cluster.at('users/root'), 'root', 'etcdctl user list')).stdout, 'root\n');
  },
);

test('recover renews expired certificates, and starts the members', async (t) => {
  const { runOk } = await prepared(t, { now: new Date(Date.now() - 400 * dayMs) });
  t.regex(await runOk('recover --yes'), /certificates have expired: root, m1\/server, m1\/peer/);
  await runOk('kv put /app/a 1 --as app');
});
