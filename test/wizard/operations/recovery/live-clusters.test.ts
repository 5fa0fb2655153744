import test from 'ava';
import { groupByCluster } from '../../../../wizard/operations/recovery/live-clusters.ts';

const responder = (name: string, clusterId: bigint, leader: bigint) => ({
  name,
  status: { header: { clusterId }, leader },
});

const cases = [
  {
    title: 'members with one cluster ID and one leader are one cluster',
    m2: responder('m2', 7n, 1n),
    groups: ['m1,m2,m3'],
  },
  {
    title: 'another leader means another cluster, even with the same ID',
    m2: responder('m2', 7n, 2n),
    groups: ['m1,m3', 'm2'],
  },
  {
    title: 'another ID means another cluster, even with the same leader ID',
    m2: responder('m2', 8n, 1n),
    groups: ['m1,m3', 'm2'],
  },
];

for (const { title, m2, groups } of cases)
  test(title, (t) => {
    const found = groupByCluster([responder('m1', 7n, 1n), m2, responder('m3', 7n, 1n)]);
    t.deepEqual(
      found.map((group) => group.map(({ name }) => name).join()),
      groups,
    );
  });
