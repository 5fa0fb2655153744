// Restores for a given release of etcd, compared with that release's own tool.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { summarizeSnapshot } from '../../../../cluster/snapshots.ts';
import { etcdEngine } from '../../../../wizard/members/engine/etcd.ts';
import { etcdctlWith } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePorts } from '../../../support/ports.ts';
import { execute } from '../../../support/programs.ts';
import { until } from '../../../support/wait.ts';

/** A cluster at new addresses. No member is running, and none has data. */
export async function etcdCluster(t: ExecutionContext, count: number) {
  const folder = temporaryFolder(t);
  const urls = (await freePorts(2 * count)).map((port) => `http://127.0.0.1:${port}`);
  const members = urls.slice(0, count).map((url, at) => ({ name: `m${at}`, peerUrls: [url] }));
  const initial = members.map(({ name, peerUrls }) => `${name}=${peerUrls}`).join(',');
  const dataDir = (at: number): string => join(folder, `m${at}`);
  const flags = (at: number, data: string): string[] => [
    `--name=m${at}`,
    `--data-dir=${data}`,
    `--initial-cluster=${initial}`,
    '--initial-cluster-token=demo',
    `--initial-advertise-peer-urls=${urls[at]}`,
  ];
  const etcdctl = (at: number) => etcdctlWith([`--endpoints=${urls[count + at]}`]);
  return {
    members,
    endpoints: urls.slice(count),
    dataDir,
    etcdctl,
    async restore(file: string, positions: readonly number[], bump = 0): Promise<void> {
      const targets = positions.map((at) => ({ name: `m${at}`, dataDir: dataDir(at) }));
      await etcdEngine.restoreSnapshot(
        { file, members, token: 'demo', targets, bump, skipHashCheck: false },
        await summarizeSnapshot(file, ''),
        { signal: AbortSignal.timeout(60_000), progress() {} },
      );
    },
    restoreWith: (tool: string, file: string, at: number, data = dataDir(at)) =>
      execute(tool, ['snapshot', 'restore', file, ...flags(at, data)], { timeout: 60_000 }),
    /**
     * @param etcd - the program of the first member
     * @param ofOthers - that of the other members
     * @returns a function that stops the members
     */
    async start(etcd: string, ofOthers = etcd): Promise<() => Promise<void>> {
      const children = members.map((_, at) => {
        const client = urls[count + at];
        const listen = [
          `--listen-peer-urls=${urls[at]}`,
          `--listen-client-urls=${client}`,
          `--advertise-client-urls=${client}`,
        ];
        const program = at === 0 ? etcd : ofOthers;
        return spawn(program, [...flags(at, dataDir(at)), ...listen, '--snapshot-count=2'], { stdio: 'ignore' });
      });
      const exited = Promise.all(children.map((child) => once(child, 'exit')));
      const stop = async (): Promise<void> => {
        // A single member closes its database. Several would wait for a leadership transfer.
        for (const child of children) child.kill(count === 1 ? 'SIGTERM' : 'SIGKILL');
        await exited;
      };
      t.teardown(stop);
      for (const at of members.keys())
        await until(`m${at} is healthy`, async () => / is healthy/.test(await etcdctl(at)('endpoint', 'health')));
      return stop;
    },
  };
}

/** The data of a stopped member with the key `a`, whose cluster has removed another member. */
export async function snapshotOfStoppedMember(t: ExecutionContext, etcd: string): Promise<string> {
  const cluster = await etcdCluster(t, 1);
  const stop = await cluster.start(etcd);
  const etcdctl = cluster.etcdctl(0);
  const added = await etcdctl(
    'member',
    'add',
    'old',
    '--learner',
    `--peer-urls=http://127.0.0.1:${await freePorts(1)}`,
  );
  t.regex(await etcdctl('member', 'remove', /Member +(\w+)/.exec(added)?.[1] ?? ''), /removed from cluster/);
  await etcdctl('put', 'a', '1');
  await stop();
  const file = `${cluster.dataDir(0)}.db`;
  await writeFile(file, etcdEngine.snapshotOfData(cluster.dataDir(0), ''));
  return file;
}
