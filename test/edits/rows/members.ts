// After each round, `checkOneCluster` compares every member's member list with the plan, including the addresses.

import assert from 'node:assert/strict';
import type { Cluster } from '../cluster.ts';
import { add, remove, rename, reorder, set } from '../edit.ts';
import { listeners, servedCertificate } from '../observe.ts';
import type { Round, Topic } from '../row.ts';

/** The names below .example in the certificate that the member presents. */
const hasNames = (member: string, expected: readonly string[]) => async (cluster: Cluster) => {
  const { subjectAltName = '' } = await servedCertificate(cluster, cluster.member(member));
  assert.deepEqual(subjectAltName.match(/\w+\.example/g)?.sort() ?? [], expected);
};

const listensOn = (member: string, label: string) => async (cluster: Cluster) =>
  assert.match(await listeners(cluster, member, cluster.port(label)), /LISTEN/);

const names: Round = {
  rows: [
    // An old revision of the plan looks the same.
    { edits: [remove('members', 'm3')], outcome: 'refused', says: /member remove m3/ },
    {
      edits: [set('members[m2].removed', true), set('members[m3].removed', true)],
      outcome: 'refused',
      says: /m2\].removed.* no quorum.*one at a time/s,
    },
    {
      edits: [
        set('members[m3].host', ({ site }) => (site.kind === 'local' ? '127.0.0.8' : '192.0.2.8')),
        set('members[m3].replaces', '192.0.2.7'),
      ],
      outcome: 'refused',
      says: /m3\].replaces.* not on 192\.0\.2\.7/,
    },
    { edits: [rename('members', 'm3', 'third')], outcome: 'refused', says: /m3.*member (add|remove|replace)/s },
    {
      edits: [set('members[m3].host', ({ site }) => site.servers[3]?.address)],
      only: 'servers',
      outcome: 'refused',
      says: /host.*member replace m3/s,
    },
    {
      edits: [add('members[m1].addresses', 'new.example'), reorder('members[m1].addresses')],
      outcome: 'in effect',
      check: hasNames('m1', ['new.example', 'one.example']),
    },
    {
      edits: [remove('members[m2].addresses', 'two.example')],
      outcome: 'in effect',
      warns: /two\.example.* locked out/,
      check: hasNames('m2', []),
    },
    {
      edits: [rename('members[m3].addresses', 'three.example', 'third.example')],
      outcome: 'in effect',
      check: hasNames('m3', ['third.example']),
    },
    { edits: [reorder('members')], outcome: 'in effect' },
    { edits: [set('members[m2].joins', true)], outcome: 'in effect' },
  ],
};

const ports: Round = {
  only: 'local',
  rows: [
    {
      edits: [set('members[m1].listen', '0.0.0.0')],
      outcome: 'after a restart',
      restarts: ['m1'],
      check: async (cluster) =>
        assert.match(await listeners(cluster, 'm1', cluster.member('m1').clientPort), /(\*|0\.0\.0\.0):\d/),
    },
    {
      edits: [set('members[m2].peerPort', (cluster) => cluster.port('peer'))],
      outcome: 'after a restart',
      restarts: ['m2'],
      check: listensOn('m2', 'peer'),
    },
    {
      edits: [set('members[m2].peerHost', '127.0.1.2')],
      only: 'local',
      outcome: 'after a restart',
      restarts: ['m2'],
      check: async (cluster) =>
        assert.match(await listeners(cluster, 'm2', cluster.member('m2').peerPort), /127\.0\.1\.2:\d/),
    },
  ],
};

const growth: Round = {
  rows: [
    {
      edits: [add('members', ({ site }) => ({ name: 'm4', ...site.memberFields(3) }))],
      outcome: 'in effect',
      check: (cluster) => servedCertificate(cluster, cluster.member('m4')),
    },
    {
      edits: [set('members[m3].clientPort', (cluster) => cluster.port('client'))],
      outcome: 'after a restart',
      restarts: ['m3'],
      check: listensOn('m3', 'client'),
    },
  ],
};

const allAddresses: Round = {
  rows: [
    {
      // DNS names for the same addresses.
      edits: [1, 2, 3, 4].map((number) => set(`members[m${number}].host`, `h${number}`)),
      only: 'servers',
      outcome: 'after a restart',
      restarts: 'all',
      warns: /kits.* locked out/,
      locksOutKits: true,
    },
    {
      edits: ['127.0.0.11', '127.0.0.12', 'localhost', 'localhost'].map((host, at) =>
        set(`members[m${at + 1}].host`, host),
      ),
      only: 'local',
      outcome: 'after a restart',
      restarts: 'all',
      warns: /kits.* locked out of m2/,
    },
  ],
};

export const membersTopic: Topic = {
  title: 'members',
  spareHosts: 1,
  initial: [
    add('members[m1].addresses', 'one.example'),
    add('members[m2].addresses', 'two.example'),
    add('members[m3].addresses', 'three.example'),
  ],
  rounds: [names, ports, growth, allAddresses],
};
