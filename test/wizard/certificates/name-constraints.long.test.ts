import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type Piece, workshop } from '../../pki/workshop.ts';
import { runEtcdctl } from '../../support/etcdctl.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

for (const engine of ['included', 'etcd'] as const) {
  requires('etcd', 'etcdctl', 'openssl').serial(
    `members of ${engine} run under a name-constrained CA, and reject certificates for other names`,
    async (t) => {
      const cluster = await plannedCluster(t, { engine, count: 2 });
      cluster.writePlan((text) => `${text}pki: { nameConstraints: [store.example] }\n`);
      const applied = await cluster.run(['apply']);
      t.is(applied.code, 0, applied.stderr);
      t.is((await cluster.run(['plan'])).code, 0);
      const allowed = await cluster.run(['cert', 'issue', 'server', 'lb', '--san', 'lb.store.example']);
      t.is(allowed.code, 0, allowed.stderr);
      const refused = await cluster.run(['cert', 'issue', 'server', 'm1', '--san', '10.9.9.9', 'x.example']);
      t.is(refused.code, 1);
      t.regex(refused.stderr, /"10\.9\.9\.9" is not allowed by .*; names: "x\.example" is not allowed/);
      const up = await cluster.run(['up', '--detach']);
      t.is(up.code, 0, up.stderr);
      const line = `. '${cluster.at('users/app/app.env')}' && etcdctl put /app/x 1`;
      t.is(execFileSync('sh', ['-c', line], { encoding: 'utf8' }), 'OK\n');

      // Whoever has the key may sign with another program: members, OpenSSL's and Go's, do not take what is outside.
      const { make } = await workshop(t);
      const issuer = { certificate: cluster.at('pki/ca.crt'), key: cluster.at('pki/ca.key') };
      const sign = (name: string) =>
        make(name, {
          issuer,
          subject: '/CN=app',
          extensions: [`subjectAltName=DNS:${name}`, 'extendedKeyUsage=clientAuth'],
        });
      const endpoints = cluster.members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`);
      const get = ({ certificate, key }: Piece) =>
        runEtcdctl({ endpoints, ca: cluster.at('users/app/ca.crt'), cert: certificate, key }, 'get', '/app/x');
      t.is((await get(sign('inside.store.example'))).stdout, '/app/x\n1\n');
      t.like(await get(sign('evil.example')), { outcome: 'rejected', stdout: '' });
      const log = readFileSync(cluster.at('run/m1.log'), 'utf8') + readFileSync(cluster.at('run/m2.log'), 'utf8');
      t.regex(
        log,
        engine === 'etcd' ? /evil\.example\W+ is not permitted by any constraint/ : /rejected connection.*UNSPECIFIED/,
      );
    },
  );
}
