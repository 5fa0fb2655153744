import { readFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { etcdctlAs } from '../../support/etcdctl.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

/** The example in the documentation. */
const example = /### Users for backups and monitoring\n\n```yaml\n(.*?)```/s.exec(
  readFileSync(new URL('../../../docs/reference/plan-file.md', import.meta.url), 'utf8'),
)?.[1];

const mayDo = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await plannedCluster(t, { engine });
  cluster.writePlan((text) => `${text.slice(0, text.indexOf('access:'))}${example}`);
  for (const command of [['apply'], ['up', '-d']]) {
    const { code, stderr } = await cluster.run(command);
    t.is(code, 0, stderr);
  }
  const refused = /permission denied/;
  t.regex(await etcdctlAs(cluster, 'backup')('put', '/app/x', '1'), /^OK/);
  t.regex(await etcdctlAs(cluster, 'backup')('snapshot', 'save', cluster.at('backup.db')), /Snapshot saved/);
  t.regex(await etcdctlAs(cluster, 'auditor')('get', '--prefix', ''), /^\/app\/x\n1\n/);
  t.regex(await etcdctlAs(cluster, 'auditor')('put', '/app/x', '2'), refused);
  t.regex(await etcdctlAs(cluster, 'auditor')('snapshot', 'save', cluster.at('auditor.db')), refused);
  t.regex(await etcdctlAs(cluster, 'monitor')('endpoint', 'status'), /^https:/);
  t.regex(await etcdctlAs(cluster, 'monitor')('endpoint', 'health'), /is healthy/);
  t.regex(await etcdctlAs(cluster, 'monitor')('get', '/app/x'), refused);
};

requires('etcdctl').test(
  'the documented backup, audit and monitoring users have the intended permissions: the included store',
  mayDo('included'),
);
requires('etcd').test(
  'the documented backup, audit and monitoring users have the intended permissions: etcd',
  mayDo('etcd'),
);
