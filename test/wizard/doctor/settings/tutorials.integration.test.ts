import test from 'ava';
import { findingJson } from '../../../../wizard/doctor/finding.ts';
import { requires } from '../../../support/required-tools.ts';
import { shell } from '../../../support/shell.ts';
import { examine } from './examine.ts';
import { compareWithPrograms } from './tutorials.ts';

for (const variation of [
  { title: 'a certificate that outlives its CA by a second', change: ['echo subject', 'sleep 1; echo subject'] },
  {
    title: 'an endpoint that is not in the certificate',
    change: ['IP:127.0.0.1', 'IP:10.0.0.1'],
    cause: 'names-missing',
  },
  { title: 'a client without a certificate', change: [/--cert client.*/, ''], cause: 'client-rejected' },
] as const)
  requires('etcd', 'etcdctl', 'openssl').serial(`doctor agrees with etcd and etcdctl: ${variation.title}`, (t) =>
    compareWithPrograms(t, variation),
  );

test('a fix that would lock out working clients says so', async (t) => {
  const { found } = await examine(
    t,
    'etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://a:2379',
  );
  t.like(found.map(findingJson), [{ code: 'without-tls', locksOut: 'clients and members that connect with http://' }]);
});

test('a copy of a manifest that the kubelet also reads is reported', async (t) => {
  const pod = (name: string): string =>
    `apiVersion: v1\nkind: Pod\nmetadata: { name: ${name} }\nspec:\n  hostNetwork: true\n  containers: [{ name: etcd, image: etcd, command: [etcd] }]\n`;
  const { found } = await examine(t, {
    'manifests/etcd.yaml': pod('etcd'),
    'manifests/etcd.yaml.bak': pod('etcd'),
    'manifests/.etcd.yaml': pod('etcd'),
    'manifests/events.yaml': pod('events'),
  });
  const copies = found.filter(({ code }) => code === 'pod-duplicate').map(({ where }) => where.split('/').at(-1));
  t.deepEqual(copies, ['etcd.yaml.bak']);
});

requires('etcd').test('doctor and etcd agree on which unquoted YAML values are strings', async (t) => {
  for (const name of ['e1', 'E10', '-e5', '.', '1:20', '2024-01-01', '1e3', '1.5', '.5', '12', 'on']) {
    // With a heartbeat of this length etcd exits once it has read the file.
    const report = await examine(t, `name: ${name}\nheartbeat-interval: 900\n`);
    const { stdout, stderr } = await shell(`etcd --config-file ${report.read[0]}`);
    t.regex(stdout + stderr, /cannot unmarshal|--election-timeout/);
    const isRefused = report.found.some(({ what }) => what.includes('wrong type'));
    t.is(isRefused, (stdout + stderr).includes('cannot unmarshal'), name);
  }
});
