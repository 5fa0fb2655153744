// The hosts' upkeep, run for local members. test/servers/lost-host.long.test.ts has booted hosts.

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { backupStampKey } from '../../../../wizard/members/client/backup-stamp.ts';
import { snapshotName } from '../../../../wizard/members/client/snapshot-save.ts';
import type { HostUpkeepSettings } from '../../../../wizard/members/runtime/host-upkeep.ts';
import { collectEndpointStatus } from '../../../../wizard/operations/health/collect.ts';
import { readInstallation } from '../../../../wizard/operations/upkeep/on-host/installation.ts';
import { runHostUpkeep } from '../../../../wizard/operations/upkeep/on-host/upkeep.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { eventually } from '../../../support/wait.ts';

const backupsIn = (folder: string): string[] => readdirSync(folder).filter((name) => name.endsWith('.db'));

async function hostOf(t: ExecutionContext, { at }: TestCluster, name: string, folder: string, command?: string) {
  const stateFolder = temporaryFolder(t);
  const settings: HostUpkeepSettings = {
    version: 1,
    backups: { folder, createsFolder: true, keep: 14, everyHours: 24, recipients: [], ...(command && { command }) },
    keepHistory: true,
    dirCopy: join(stateFolder, 'dir.copy'),
    stateFolder,
    metricsFile: 'quorate-test.prom',
  };
  const found = (await readInstallation(at(`members/${name}/etc/quorate`))) ?? t.fail(`${name} has no settings`);
  const client = {
    ca: at('users/root/ca.crt'),
    certificate: at('users/root/root.crt'),
    key: at('users/root/root.key'),
  };
  const installation = { ...found, client, upkeep: settings };
  const errors: string[] = [];
  const runUpkeep = (hoursLater = 0): Promise<boolean> =>
    runHostUpkeep({
      installation,
      settings,
      signal: AbortSignal.timeout(60_000),
      now: () => new Date(Date.now() + hoursLater * 3_600_000),
      did: () => {},
      failed: (error) => {
        t.log(error);
        errors.push(String(error));
      },
    });
  return { name, folder, installation, errors, runUpkeep };
}

test('every host saves a backup, one uploads it, and status counts only those of hosts that are up', async (t) => {
  endsBroken(t, 'm3 stays down');
  const { cluster, runOk } = await prepared(t, { count: 3 });
  await runOk('up -d');
  const uploads = join(temporaryFolder(t), 'uploads');
  const hosts = await Promise.all(
    cluster.members.map(({ name }) => hostOf(t, cluster, name, temporaryFolder(t), `echo {name} >>${uploads}`)),
  );
  for (const [hoursLater, count] of [
    [0, 1],
    [2, 1],
    [24, 2],
  ] as const) {
    for (const host of hosts) await host.runUpkeep(hoursLater);
    t.deepEqual(
      hosts.map(({ folder }) => backupsIn(folder).length),
      [count, count, count],
    );
    t.is(readFileSync(uploads, 'utf8').trim().split('\n').length, count);
  }

  const client = rootClient(t, cluster);
  const { installation } = hosts[0] ?? t.fail();
  const { command: _, ...backups } = installation.upkeep.backups;
  const withoutCommand = { ...installation, upkeep: { ...installation.upkeep, backups } };
  await cluster.kill('m3');
  const upkeep = await eventually('m3 is down', async () => {
    const { members, hostUpkeep } = await collectEndpointStatus(
      client,
      withoutCommand,
      new Date(),
      AbortSignal.timeout(30_000),
    );
    return members.some(({ state }) => state === 'unreachable') ? hostUpkeep : undefined;
  });
  const outcomes = Object.fromEntries(upkeep.backups.map(({ member, outcome }) => [member, outcome]));
  t.deepEqual(outcomes, { m1: 'confirmed', m2: 'confirmed', m3: 'unverified' });
  const onFirst = upkeep.backups.find(({ member }) => member === 'm1');
  t.is(onFirst?.path, join(backups.folder, backupsIn(backups.folder).sort().at(-1) ?? ''));
});

test('a host reports an unreadable certificate, and still saves its backup', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  for (const file of ['peer.crt', 'server.crt']) {
    const host = await hostOf(t, cluster, 'm1', temporaryFolder(t));
    const path = join(host.installation.folder, file);
    const intact = readFileSync(path);
    writeFileSync(path, '');
    t.false(await host.runUpkeep(), file);
    t.true(host.errors.join().includes(path), file);
    t.is(backupsIn(host.folder).length, 1, file);
    writeFileSync(path, intact);
  }
});

test("a backup of a removed cluster with the same name is marked and never chosen, unlike the cluster's own", async (t) => {
  const [removed, own] = [await prepared(t, {}), await prepared(t, {})];
  const folder = own.cluster.at('backups');
  mkdirSync(folder);
  for (const each of [removed, own]) await each.runOk('up -d');
  await removed.runOk('kv put /app/a foreign');
  await (await hostOf(t, removed.cluster, 'm1', folder)).runUpkeep(-1);
  const [foreign = ''] = backupsIn(folder);
  t.true((await own.runOk('snapshot list')).includes(`${foreign} (other cluster)`));
  for (const line of [
    `recover --yes --backup ${folder}`,
    `recover --yes --backup ${foreign}`,
    `snapshot restore ${foreign} --prefix /app/ --yes`,
  ]) {
    const { code, stderr } = await own.run(line);
    t.is(code, 1, line);
    t.regex(stderr, /is a backup of another cluster named demo/);
  }

  await own.runOk('kv put /app/a own');
  await (await hostOf(t, own.cluster, 'm1', folder)).runUpkeep(-2);
  await own.run('cert rotate-ca --yes');
  await own.runOk('cert rotate-ca --finish --yes');
  rmSync(own.cluster.at('retired'), { recursive: true });
  await own.runOk('kv del /app/a');
  const recovery = await own.runOk(`recover --yes --backup ${folder}`);
  t.regex(recovery, new RegExp(`passed over ${foreign}: it is from another cluster`));
  t.regex(recovery, /raised the revision/);
  t.is(await own.runOk('kv get /app/a'), '/app/a\nown\n');

  const oldStamp = JSON.stringify({ clusterId: '1', since: 1, at: 1 });
  await rootClient(t, own.cluster).put(backupStampKey('demo'), oldStamp);
  const old = join(temporaryFolder(t), snapshotName('demo', new Date()));
  await own.runOk(`snapshot save ${old}`);
  const preview = await own.run(`recover --dry-run --backup ${old}`);
  t.is(preview.code, 2, preview.stderr);
  t.regex(preview.stderr, /not verified that .* is a backup of this cluster/);

  t.regex(
    await own.runOk(`snapshot restore ${foreign} --yes --other-cluster`),
    /warning: .* another cluster named demo/,
  );
  t.is(await own.runOk('kv get /app/a'), '/app/a\nforeign\n');
  t.is(await rootClient(t, own.cluster).get(backupStampKey('demo')), undefined, 'the next backup would be foreign');
  t.regex(await own.runOk('snapshot list'), /other cluster/);
});
