import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { plannedCluster } from '../../support/local-cluster.js';
import { execute } from '../../support/programs.js';
import { judge } from '../../support/required-tools.js';

/** The example in the documentation. */
const example = /### Users for backups and monitoring\n\n```yaml\n(.*?)```/s.exec(
  readFileSync(new URL('../../../../docs/reference/plan-file.md', import.meta.url), 'utf8'),
)?.[1];

const mayDo = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await plannedCluster(t, { engine });
  cluster.writePlan((text) => `${text.slice(0, text.indexOf('access:'))}${example}`);
  for (const command of [['apply'], ['up', '-d']]) {
    const { code, stderr } = await cluster.run(command);
    t.is(code, 0, stderr);
  }
  const etcdctl = (user: string, ...args: string[]): Promise<string> => {
    const file = (end: string): string => cluster.at(join('users', user, end));
    const tls = [`--cacert=${file('ca.crt')}`, `--cert=${file(`${user}.crt`)}`, `--key=${file(`${user}.key`)}`];
    const endpoint = `--endpoints=https://127.0.0.1:${cluster.members[0]?.clientPort}`;
    const said = ({ stdout, stderr }: { stdout: string; stderr: string }): string => stdout + stderr;
    return execute('etcdctl', [endpoint, ...tls, ...args], { env: { ...process.env, ETCDCTL_API: '3' } }).then(
      said,
      said,
    );
  };
  const refused = /permission denied/;
  t.regex(await etcdctl('backup', 'put', '/app/x', '1'), /^OK/);
  t.regex(await etcdctl('backup', 'snapshot', 'save', cluster.at('backup.db')), /Snapshot saved/);
  t.regex(await etcdctl('auditor', 'get', '--prefix', ''), /^\/app\/x\n1\n/);
  t.regex(await etcdctl('auditor', 'put', '/app/x', '2'), refused);
  t.regex(await etcdctl('auditor', 'snapshot', 'save', cluster.at('auditor.db')), refused);
  t.regex(await etcdctl('monitor', 'endpoint', 'status'), /^https:/);
  t.regex(await etcdctl('monitor', 'endpoint', 'health'), /is healthy/);
  t.regex(await etcdctl('monitor', 'get', '/app/x'), refused);
};

judge('etcdctl').test(
  'the documented backup, audit and monitoring users have the intended permissions: the included store',
  mayDo('included'),
);
judge('etcd').test(
  'the documented backup, audit and monitoring users have the intended permissions: etcd',
  mayDo('etcd'),
);
