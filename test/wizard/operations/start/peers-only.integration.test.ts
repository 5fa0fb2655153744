import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import test, { type ExecutionContext } from 'ava';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

// Whoever gets in at a peer port speaks for a member, and a member's word is that of any user.

/** The status of an answer at the peer port, or `refused`. */
const askedWith = ({ at, members }: TestCluster, path: string): Promise<number | 'refused'> =>
  new Promise((resolve) => {
    const files = { ca: at('pki/ca.crt'), cert: at(`${path}.crt`), key: at(`${path}.key`) };
    const tls = Object.fromEntries(Object.entries(files).map(([name, file]) => [name, readFileSync(file)]));
    const url = `https://127.0.0.1:${members[0]?.peerPort}/version`;
    const asked = request(url, { ...tls, agent: false }, (response) => resolve(response.resume().statusCode ?? 0));
    asked.on('error', () => resolve('refused')).end();
  });

const own = `pki:
  profiles: [{ name: node, usages: [serverAuth, clientAuth], names: [dns, ip], namesRequired: true }]
`;

for (const engine of ['included', 'etcd'] as const) {
  const testOfEngine = engine === 'etcd' ? requires('etcd').test : test;
  testOfEngine(
    `the peer port of ${engine} accepts only certificates of the peer profile`,
    async (t: ExecutionContext) => {
      const cluster = await appliedCluster(t, { engine });
      const run = async (...words: string[]): Promise<void> => {
        const { code, stderr } = await cluster.run(words);
        t.is(code, 0, `${words.join(' ')}: ${stderr}`);
      };
      cluster.writePlan((plan) => plan + own);
      await run('up', '-d', '--yes');
      const here = ['--san', '127.0.0.1', 'localhost'];
      await run('cert', 'issue', 'client', 'patroni', ...here);
      await run('cert', 'issue', 'server', 'lb', ...here);
      await run('cert', 'issue', 'server', 'm1');
      await run('cert', 'issue', 'node', 'n1', ...here);
      await run('cert', 'issue', 'proxy-client', 'proxy', ...here);
      await run('cert', 'issue', 'peer', 'm1');
      const others = ['client/patroni', 'server/lb', 'server/m1', 'node/n1', 'proxy-client/proxy'];
      for (const path of others) t.is(await askedWith(cluster, `issued/${path}`), 'refused', path);
      t.is(await askedWith(cluster, 'issued/peer/m1'), 200);
      t.is(await askedWith(cluster, 'members/m1/etc/quorate/peer'), 200);
    },
  );
}
