// Every file in DIR is private, unless it is listed here as one into which Quorate writes no secret.

import { statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { filesBelow, temporaryFolder } from '../../support/folders.ts';
import { createPlan, writeDir } from '../decisions/fixtures.ts';

const publicFiles: readonly RegExp[] = [
  /\.(crt|crl|der)$/,
  /(^|\/)(README\.md|\.gitignore)$/,
  /^quorate\.yaml$/,
  /\.(service|path|timer)$/,
  /\/(member\.env|start-checks\.sh|statefulset\.yaml)$/,
];

const access = {
  roles: [{ name: 'writer', permissions: [{ access: 'readwrite', prefix: '/service/' }] }],
  users: [
    { name: 'ann', roles: ['writer'], password: true },
    ...['patroni', 'traefik', 'http'].map((application) => ({
      name: application,
      roles: ['writer'],
      password: true,
      application,
    })),
  ],
};

const onHost = { members: [{ name: 'm1', host: '192.0.2.1' }], access };

const plans: Readonly<Record<string, object>> = {
  'members on this machine': {
    access,
    portal: { host: 'localhost', port: 11_444 },
    pki: { authority: 'intermediate' },
  },
  'systemd units': {
    ...onHost,
    cluster: { name: 'demo', run: 'systemd', filesOnly: true },
    portal: { host: '192.0.2.1', member: 'm1' },
    upkeep: { onHosts: true },
  },
  'static pods': { ...onHost, cluster: { name: 'demo', run: 'static-pod', engine: 'etcd' } },
  'a StatefulSet': {
    access,
    cluster: { name: 'demo', run: 'statefulset', engine: 'etcd' },
    members: [{ name: 'demo-0', host: 'demo-0.demo.default.svc' }],
  },
};

for (const [title, sections] of Object.entries(plans))
  test(`only files without secrets are readable by others: ${title}`, async (t) => {
    const dir = temporaryFolder(t);
    await writeDir(dir, createPlan(sections));
    const readable = filesBelow(dir).filter((path) => (statSync(join(dir, path)).mode & 0o077) !== 0);
    t.deepEqual(
      readable.filter((path) => !publicFiles.some((pattern) => pattern.test(path))),
      [],
    );
  });
