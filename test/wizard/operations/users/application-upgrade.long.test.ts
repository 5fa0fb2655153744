import { readFileSync } from 'node:fs';
import test from 'ava';
import { applications } from '../../../../wizard/plan/applications.js';
import { storeIn } from '../../../interop/application-stores.js';
import { succeed } from '../../../support/filled-clusters.js';
import { plannedCluster } from '../../../support/local-cluster.js';
import { quorate } from '../../../support/quorate.js';
import { releasedMain } from '../../../support/released.js';

const users = [
  ['pg', 'patroni', '/db/'],
  ['scoped', 'patroni', '/db/shop/'],
  ['usual', 'patroni', '/service/'],
  ['dns', 'coredns', '/team/dns/'],
  ['edge', 'traefik', 'edge'],
  ['api', 'kubernetes', '/k8s/'],
] as const;

for (const release of ['0.6.0', '0.7.0'] as const)
  test.serial(`applications' settings of ${release} survive the upgrade, grants and revocations`, async (t) => {
    const [cluster, main] = await Promise.all([plannedCluster(t), releasedMain(release)]);
    const released = (line: string) => succeed(t, quorate([...line.split(' '), '--dir', cluster.dir], '', {}, main));
    const readSettings = () =>
      users.map(([name, application]) =>
        readFileSync(cluster.at(`users/${name}/${applications[application].file}`), 'utf8'),
      );
    await released('apply --yes');
    await released('up -d');
    for (const [name, application, prefix] of users)
      await released(`user add ${name} --for ${application} --readwrite ${prefix}`);
    const before = readSettings();
    const { run } = storeIn(t, cluster.dir);
    const changes = users.flatMap(([name, , prefix]) => [
      `user grant ${name} --readwrite ${prefix}part/`,
      `user revoke ${name} --readwrite ${prefix}`,
      `user grant ${name} root --until 1h`,
      `user revoke ${name} root`,
      `user grant ${name} --readwrite /elsewhere/`,
      `user revoke ${name} --readwrite ${prefix}part/`,
      'apply --yes',
    ]);
    for (const line of changes) {
      await run(line);
      t.deepEqual(readSettings(), before, line);
    }
  });
