import { CompanyPki } from '../../support/company-pki.ts';
import { engineOfRow, testEngine } from '../../support/engines.ts';
import { canWrite, copyKit, exits } from '../../support/kit-copies.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { sized } from '../../support/size.ts';
import { rotateBetweenChains } from './company-chain.ts';
import { followCompanyGuide } from './company-guide.ts';

const engine = testEngine();

const { serial } = requires('etcd', 'etcdctl', 'openssl', 'curl');

serial(`the guide to a company's CA works with 3 levels on three members without a failed request: ${engine}`, (t) =>
  followCompanyGuide(t, { engine, count: 3 }, 3),
);

serial('running etcd members move to a CA that forbids the default name of peers', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd', count: 3 });
  const pki = new CompanyPki(cluster.at('..'));
  const rotate = (code: number, ...options: string[]) => exits(t, cluster, code, 'cert', 'rotate-ca', ...options);
  await exits(t, cluster, 0, 'up', '-d');
  await rotate(0, ...pki.issue('open', { constraints: '' }));
  await rotate(0, '--finish');
  const next = pki.issue('next');
  t.regex((await rotate(1, ...next)).stderr, /set pki\.peerDomain to corp\.example/);
  cluster.writePlan((text) => `${text}pki: { peerDomain: corp.example }\n`);
  t.regex((await rotate(1, ...next)).stderr, /nothing was changed\nhint: first run: quorate apply/);
  await exits(t, cluster, 0, 'apply', '--yes');
  await rotate(0, ...next);
  await rotate(0, '--finish');
  t.true(await canWrite(cluster, copyKit(cluster, 'app')));
});

serial('three members start with four levels of CAs, and rotate to three', (t) =>
  rotateBetweenChains(t, { count: 3, levels: 4, nextLevels: 3 }),
);

for (const levels of sized([2], [2, 3, 4])) {
  const engine = engineOfRow(levels);
  serial(`the guide's commands work with ${levels} levels of CAs: ${engine}`, (t) =>
    followCompanyGuide(t, { engine }, levels),
  );
}

// The integration suite rotates from three levels to four.
for (const [levels, nextLevels] of [
  [2, 3],
  [4, 2],
] as const) {
  const engine = engineOfRow(levels);
  serial(`a requested CA works with ${levels} levels of CAs: ${engine}`, (t) =>
    rotateBetweenChains(t, { engine, count: 1, levels, nextLevels }),
  );
}
