import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { testEngine } from '../../support/engines.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';

const engine = testEngine();

const words = { QUORATE_CA_PASSPHRASE: 'correct horse' };

requires('etcd', 'etcdctl').serial(
  `members of the engine ${engine} run with an intermediate under a root whose key is elsewhere`,
  async (t) => {
    const cluster = await plannedCluster(t, { engine, count: 3 });
    cluster.writePlan((text) => `${text}pki: { authority: intermediate }\n`);
    const applied = await cluster.run(['apply'], words);
    t.is(applied.code, 0, applied.stderr);
    t.regex(applied.stderr, /root\.key is only needed to sign another intermediate CA/);
    rmSync(cluster.at('pki/root.key'));
    t.is((await cluster.run(['plan'])).code, 0);
    const up = await cluster.run(['up', '--detach'], words);
    t.is(up.code, 0, up.stderr);
    const line = `. '${cluster.at('users/app/app.env')}' && etcdctl put /app/x 1 && etcdctl get /app/x`;
    t.is(execFileSync('sh', ['-c', line], { encoding: 'utf8' }), 'OK\n/app/x\n1\n');
    const countIn = (path: string): number => readFileSync(cluster.at(path), 'utf8').split('-----BEGIN ').length - 1;
    t.deepEqual(['users/app/ca.crt', 'members/m1/etc/quorate/ca.crt'].map(countIn), [1, 1]);
    t.deepEqual(['users/app/app.crt', 'members/m1/etc/quorate/peer.crt'].map(countIn), [2, 2]);
    const status = await cluster.run(['status', '--json']);
    t.true(JSON.parse(status.stdout).certificates.every(({ reason }: { reason?: string }) => reason === undefined));
  },
);
