// The rows for `portal.jobs`, which run with those for single sign-on.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { Cluster } from '../cluster.ts';
import { add, type Edit, remove, rename, reorder, set } from '../edit.ts';
import { minutesLeft } from '../observe.ts';
import { commonName, issuerOf, providerLog, proxyUrl, runJob } from '../providers.ts';
import type { Row } from '../row.ts';

const job =
  (project: string, user = 'build') =>
  (cluster: Cluster) => ({
    user,
    issuer: issuerOf('first')(cluster),
    caFile: cluster.file('first.crt'),
    audience: 'demo',
    claims: { project },
  });

const runsAs = (user: string, claims: object) => async (cluster: Cluster) =>
  assert.equal(commonName(await runJob(cluster, claims)), user);

const isRejected = (claims: object) => (cluster: Cluster) =>
  assert.rejects(runJob(cluster, claims), /this token is not accepted/);

export const initialJobs: readonly Edit[] = [
  ...['build', 'release'].map((name) => add('access.users', { name, roles: ['writer'], key: 'portal' })),
  ...['p0', 'p1', 'p2', 'p3', 'p4', 'p5', 'shared'].map((project) => add('portal.jobs', job(project))),
  add('portal.jobs', job('shared', 'release')),
];

export const jobRows: readonly Row[] = [
  { edits: [set('portal.jobs[0].user', 'release')], outcome: 'in effect', check: runsAs('release', { project: 'p0' }) },
  {
    edits: [set('portal.jobs[0].minutes', 120)],
    outcome: 'in effect',
    check: async (cluster) => assert.equal(Math.round(minutesLeft(await runJob(cluster, { project: 'p0' })) / 60), 2),
  },
  {
    edits: [set('portal.jobs[1].audience', 'other')],
    outcome: 'in effect',
    check: runsAs('build', { project: 'p1', aud: 'other' }),
  },
  {
    edits: [set('portal.jobs[2].claims[ref]', 'main')],
    outcome: 'in effect',
    check: isRejected({ project: 'p2', ref: 'draft' }),
    keeps: runsAs('build', { project: 'p2', ref: 'main' }),
  },
  {
    edits: [
      set('portal.jobs[3].issuer', issuerOf('second')),
      set('portal.jobs[3].caFile', (cluster) => cluster.file('second.crt')),
      set('portal.jobs[3].proxy', proxyUrl),
    ],
    outcome: 'in effect',
    async check(cluster) {
      await runJob(cluster, { project: 'p3' }, 'second');
      assert.match(await readFile(providerLog(cluster), 'utf8'), /tunnel to second/);
    },
  },
  {
    edits: [rename('portal.jobs', '4', 'release', 'user')],
    outcome: 'in effect',
    check: runsAs('release', { project: 'p4' }),
  },
  { edits: [remove('portal.jobs', '5')], outcome: 'in effect', check: isRejected({ project: 'p5' }) },
  {
    edits: [add('portal.jobs', job('added'))],
    outcome: 'in effect',
    warns: /portal\.jobs .* certificates of .*build/,
    check: runsAs('build', { project: 'added' }),
  },
  // The first job that matches applies.
  { edits: [reorder('portal.jobs')], outcome: 'in effect', check: runsAs('release', { project: 'shared' }) },
];
