// Changes the version of etcd in a cluster of three, as its administrator would, and checks the result with etcdctl.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdir, readFile, rm, symlink } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { Cluster } from '../edits/cluster.ts';
import { set } from '../edits/edit.ts';
import { clientUrl, oldKit, request } from '../edits/observe.ts';
import type { SiteKind } from '../edits/site.ts';
import { binaryOf, type Minor } from '../support/etcd-releases.ts';
import { main } from '../support/quorate.ts';
import { until } from '../support/wait.ts';

/**
 * Selects a version. On this machine it replaces the etcd in PATH, as a package manager does.
 * @returns The command that makes the members run it.
 */
export async function install(cluster: Cluster, minor: Minor): Promise<readonly string[]> {
  if (cluster.site.kind === 'servers') return ['deploy', '--etcd', binaryOf(minor), '--allow-downgrade', '--yes'];
  await rm(cluster.file('bin/etcd'), { force: true });
  await symlink(binaryOf(minor), cluster.file('bin/etcd'));
  return ['restart', '--yes'];
}

export async function startWith(t: ExecutionContext, kind: SiteKind, minor: Minor, settings = {}): Promise<Cluster> {
  const cluster = await Cluster.create(t, kind, 'etcd');
  await cluster.edit([set('cluster.settings', settings), set('pki.keyType', 'ecdsa-p256')]);
  await mkdir(cluster.file('bin'));
  process.env.PATH = `${cluster.file('bin')}${delimiter}${process.env.PATH}`;
  const command = await install(cluster, minor);
  await cluster.start(kind === 'local' ? ['apply', '--live', '--yes'] : command, binaryOf(minor));
  await cluster.expectPlannedMembers();
  await cluster.handOutKits();
  await request(cluster, oldKit(cluster, 'app'), 'put /app/first kept');
  return cluster;
}

/** Requests a page from every member. */
export function curl(cluster: Cluster, path: string, options = '', after = ''): Promise<string[]> {
  const { ca, certificate, key } = oldKit(cluster, 'root');
  return cluster.atEveryMember((member) =>
    cluster.shell(
      `curl -fsS --cacert ${ca} --cert ${certificate} --key ${key} ${options} ${clientUrl(member)}${path} ${after}`,
    ),
  );
}

export async function expectVersion(cluster: Cluster, minor: Minor): Promise<void> {
  for (const status of await request(cluster, oldKit(cluster, 'root'), 'endpoint status'))
    assert(status.includes(`, ${minor}.`), status);
  const hasClusterVersion = (page: string): boolean => JSON.parse(page).etcdcluster === `${minor}.0`;
  await until(`the cluster version is ${minor}`, async () =>
    (await curl(cluster, '/version')).every(hasClusterVersion),
  );
}

/** @returns The command's messages. */
export async function changeTo(cluster: Cluster, minor: Minor): Promise<string> {
  const { stderr } = await cluster.quorate(await install(cluster, minor));
  await expectVersion(cluster, minor);
  return stderr;
}

/** Whether a field of /version has this minor version at any member that responds. */
export async function isReported(
  cluster: Cluster,
  field: 'etcdserver' | 'etcdcluster',
  minor: Minor,
): Promise<boolean> {
  const pages = await curl(cluster, '/version', '--max-time 1', '|| true');
  return pages.some((page) => page.includes(`"${field}":"${minor}.`));
}

/** Kills the command as soon as the condition holds. */
export async function interrupt(
  cluster: Cluster,
  command: readonly string[],
  condition: () => Promise<boolean>,
): Promise<void> {
  const [program, args] = cluster.site.onAdminMachine(process.execPath, main, ...command, '--dir', cluster.dir);
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'], detached: true });
  const exited = once(child, 'exit');
  let printed = '';
  child.stderr.on('data', (chunk: Buffer) => {
    printed += String(chunk);
  });
  const isDue = async (): Promise<boolean> => child.exitCode !== null || condition();
  await until('the command can be interrupted', isDue, 300_000).finally(() => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
  });
  const [, signal] = await exited;
  child.stderr.destroy();
  assert.equal(signal, 'SIGKILL', printed);
}

/** Replaces the binary and restarts the members without any preparation. */
export async function upgradeByHand(cluster: Cluster, minor: Minor): Promise<void> {
  if (cluster.site.kind === 'local') {
    await cluster.quorate(['down']);
    await install(cluster, minor);
    await cluster.quorate(['up', '--detach']);
  }
  for (const server of cluster.site.servers) {
    await rm(join(server.disk, 'usr/local/bin/etcd'));
    await copyFile(binaryOf(minor), join(server.disk, 'usr/local/bin/etcd'));
    await server.run('systemctl restart etcd');
    await until('all members are healthy', async () =>
      (await curl(cluster, '/health', '', '|| true')).every((page) => page.includes('"true"')),
    );
  }
  await expectVersion(cluster, minor);
}

const logsOf = (cluster: Cluster): Promise<string[]> =>
  cluster.atEveryMember(({ name }) =>
    cluster.site.kind === 'local'
      ? readFile(join(cluster.dir, 'run', `${name}.log`), 'utf8')
      : cluster.onHost(name, 'journalctl -u etcd --no-pager -o cat | grep -E "panic|ready to serve"'),
  );

export async function expectNoPanic(cluster: Cluster): Promise<void> {
  for (const log of await logsOf(cluster)) {
    assert.match(log, /ready to serve/);
    assert.equal(/^(panic: |.*"level":"panic").*/m.exec(log)?.[0], undefined);
  }
}

const writer = fileURLToPath(new URL('../edits/writer-process.ts', import.meta.url));

/**
 * Does the work beside a client that writes, and checks that every member has each acknowledged write.
 * @returns The number of writes.
 */
export async function besideWriter(cluster: Cluster, work: () => Promise<void>): Promise<number> {
  const endpoints = cluster.members.map(clientUrl);
  const [program, args] = cluster.site.onAdminMachine(process.execPath, writer, cluster.file('kits/app'), ...endpoints);
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const printed = text(child.stdout);
  await work().finally(() => child.stdin.end());
  const count = Number(await printed);
  assert(count > 0, 'the writer failed');
  for (const values of await request(
    cluster,
    oldKit(cluster, 'app'),
    'get --prefix /app/written/ --print-value-only',
  )) {
    const found = new Set(values.split('\n'));
    assert.deepEqual(
      [...Array(count).keys()].filter((index) => !found.has(String(index))),
      [],
    );
  }
  return count;
}
