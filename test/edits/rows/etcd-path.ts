import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { etcdPath } from '../../support/required-tools.ts';
import type { Cluster } from '../cluster.ts';
import { set } from '../edit.ts';
import type { Round, Topic } from '../row.ts';

const ownEtcd = '/opt/etcd/bin/etcd';

async function prepare({ site }: Cluster): Promise<void> {
  for (const { disk } of site.servers) await cp(etcdPath, join(disk, ownEtcd), { dereference: true });
}

const runsEtcd = (expected: RegExp) => (cluster: Cluster) =>
  cluster.atEveryMember(async ({ name }) =>
    assert.match(await cluster.onHost(name, 'readlink /proc/$(systemctl show -P MainPID etcd)/exe'), expected),
  );

const switchesTo = (path: string | undefined, expected: RegExp): Round => ({
  rows: [
    {
      edits: [set('cluster.etcdPath', path)],
      only: 'etcd',
      outcome: 'after a restart',
      restarts: 'all',
      check: runsEtcd(expected),
    },
  ],
});

export const etcdPathTopic: Topic = {
  title: "the hosts' own etcd",
  only: 'servers',
  prepare,
  initial: [],
  rounds: [switchesTo(ownEtcd, /^\/opt\/etcd\/bin\/etcd$/m), switchesTo(undefined, /^\/usr\/local\/bin\/etcd$/m)],
};
