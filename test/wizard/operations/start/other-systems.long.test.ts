// macOS and WSL as the administrator's machine, both imitated.

import { execFileSync, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { dayMs } from '#pki';
import { portalFiles, portalFolder } from '../../../../wizard/dir/layout.ts';
import { stableNodePath } from '../../../../wizard/util/macos.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, isAlive, plannedCluster, rootClient } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { readState } from '../../../support/state.ts';

const imitate = (name: string) => ({ NODE_OPTIONS: `--import ${new URL(`imitations/${name}.ts`, import.meta.url)}` });

/** The environment of a Mac without etcd, on which downloads fail. */
async function mac(t: ExecutionContext, hardwareId = 'A1') {
  const home = temporaryFolder(t);
  writeFileSync(join(home, 'ioreg'), `#!/bin/sh\necho '  "IOPlatformUUID" = "${hardwareId}"'\n`, { mode: 0o755 });
  symlinkSync('/bin/sh', join(home, 'sh'));
  const mirror = `http://127.0.0.1:${await freePort()}`;
  return { ...imitate('macos'), HOME: home, PATH: home, QUORATE_ETCD_MIRROR: mirror, NODEJS_ORG_MIRROR: mirror };
}

async function runningOnMac(t: ExecutionContext) {
  const environment = await mac(t);
  const cluster = await appliedCluster(t);
  const up = await cluster.run(['up', '--detach'], environment);
  const pid = cluster.pid('m1') ?? t.fail(up.stderr);
  // Without the imitation, the member seems to run on another machine.
  t.teardown(async () => void (await cluster.run(['down'], environment)));
  t.is(up.code, 0, up.stderr);
  return { environment, cluster, pid };
}

requires('ps').test(
  'a Mac stops its members under a new host name, and not a process that has their pid',
  async (t) => {
    const { environment, cluster, pid } = await runningOnMac(t);
    await rootClient(t, cluster).put('greeting', 'hello');
    const record = readFileSync(cluster.at('run/m1.pid'), 'utf8');
    const down = await cluster.run(['down'], { ...environment, IMITATED_HOSTNAME: 'cafe', TZ: 'Asia/Tokyo' });
    t.is(down.code, 0, down.stderr);
    t.false(isAlive(pid));

    const other = spawn('sleep', ['600']);
    t.teardown(() => other.kill());
    const beforeReboot = record.replace(String(pid), String(other.pid)).replace(/^\d{4}-/m, '2020-');
    writeFileSync(cluster.at('run/m1.pid'), beforeReboot);
    const anotherMac = { ...(await mac(t, 'B2')), IMITATED_HOSTNAME: 'other' };
    t.regex((await cluster.run(['down'], anotherMac)).stderr, /started on mac\.local/);
    t.is((await cluster.run(['down'], { ...environment, IMITATED_HOSTNAME: 'cafe' })).code, 0);
    t.true(isAlive(other.pid ?? t.fail()));
  },
);

requires('ps').test("a Mac's hourly cron line runs upkeep once a day", async (t) => {
  const { environment, cluster } = await runningOnMac(t);
  const installed = await cluster.run(['upkeep', '--install'], environment);
  t.is(installed.code, 2);
  const job = /^17 \* \* \* \* (.* --if-due .*)/.exec(installed.stdout)?.[1] ?? t.fail(installed.stderr);
  t.like(await shell(job, environment), { failed: false });
  const lastRun = (): string => readState(cluster.dir, 'upkeep').backups.ranAt;
  const first = lastRun();
  const runAfter = (daysAhead: number) => runHere(['upkeep', '--if-due', '--dir', cluster.dir], daysAhead);
  t.is((await runAfter(0.9)).code, 0);
  t.is(lastRun(), first);
  await runAfter(1);
  t.not(lastRun(), first);
  t.like(await cluster.run(['upkeep', '--uninstall'], environment), { code: 2 });
});

test('a Mac gets no cron line for a DIR in Documents', async (t) => {
  const environment = await mac(t);
  const cluster = await appliedCluster(t, { dir: join(environment.HOME, 'Documents/demo') });
  const refused = await cluster.run(['upkeep', '--install'], environment);
  t.like(refused, { code: 1, stdout: '' });
  t.regex(refused.stderr, /does not let scheduled jobs read/);
});

test("scheduled jobs use Homebrew's link to Node.js, which survives an upgrade", (t) => {
  const prefix = temporaryFolder(t);
  const versioned = join(prefix, 'Cellar/node@24/24.1.0/bin/node');
  mkdirSync(join(versioned, '..'), { recursive: true });
  writeFileSync(versioned, '');
  t.is(stableNodePath(versioned), versioned);
  mkdirSync(join(prefix, 'opt'));
  symlinkSync('../Cellar/node@24/24.1.0', join(prefix, 'opt/node@24'));
  t.is(stableNodePath(versioned), join(prefix, 'opt/node@24/bin/node'));
});

test('a Mac downloads nothing for a local etcd or a container image', async (t) => {
  const environment = await mac(t);
  const dir = join(environment.HOME, 'demo');
  t.regex(
    (await quorate(['init', '--engine', 'etcd', '--yes', '--dir', dir], '', environment)).stderr,
    /brew install etcd/,
  );
  t.false(existsSync(dir));
  t.regex(
    (await quorate(['program', `${dir}.image.tar`], '', environment)).stderr,
    /^error: the included store's image can't be built/,
  );
});

test("with five-year certificates, the portal's is short enough for Safari", async (t) => {
  const cluster = await plannedCluster(t);
  cluster.writePlan((text) => `${text}pki: { certDays: 1825 }\nportal: { host: 127.0.0.1 }\n`);
  t.like(await cluster.run(['apply']), { code: 0 });
  const { validTo } = new X509Certificate(readFileSync(cluster.at(join(portalFolder(), portalFiles.certificate))));
  t.is(Math.round((Date.parse(validTo) - Date.now()) / dayMs), 365);
});

test('on a Windows drive in WSL, apply finishes, and the advice is to move DIR', async (t) => {
  const cluster = await plannedCluster(t);
  const environment = { ...imitate('windows-drive'), IMITATED_DRIVE: cluster.dir };
  t.regex((await cluster.run(['apply'], environment)).stderr, /ignores permissions.*Linux home/);
  t.is((await cluster.run(['plan'], environment)).code, 0);
  const { stdout, stderr } = await cluster.run(['doctor'], environment);
  t.is((stdout + stderr).match(/Linux home/g)?.length, 1);
  t.notRegex(stdout + stderr, /chmod/);
});

requires('git').test('Git for Windows checks out the host scripts without CRLF', (t) => {
  const folder = temporaryFolder(t);
  const script =
    'git init -q; cp "$0" .; echo true >a.sh; git add .; rm a.sh; git -c core.autocrlf=true checkout -q a.sh';
  execFileSync('sh', ['-ec', script, join(process.cwd(), '.gitattributes')], { cwd: folder });
  t.is(readFileSync(join(folder, 'a.sh'), 'utf8'), 'true\n');
});
