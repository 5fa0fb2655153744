import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { asUser, type EtcdctlOptions, isAllowed } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { requires } from '../../support/required-tools.ts';
import { eventually } from '../../support/wait.ts';

/** What makes these CAs -> the extensions that they have. */
const authorities = {
  'openssl req -x509': [],
  kubeadm: ['-addext', 'keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign'],
};

for (const [engine, maker] of [
  ['included', 'openssl req -x509'],
  ['included', 'kubeadm'],
  ['etcd', 'kubeadm'],
] as const)
  requires('openssl', 'etcd', 'etcdctl').test(
    `a cluster of ${engine} runs with a CA as ${maker} makes it, and refuses revoked users`,
    async (t) => {
      const folder = temporaryFolder(t);
      const [certificate, key] = [join(folder, 'ca.crt'), join(folder, 'ca.key')];
      const made = ['-newkey', 'rsa:2048', '-nodes', '-keyout', key, '-out', certificate, '-days', '3650'];
      execFileSync('openssl', ['req', '-x509', ...made, '-subj', '/CN=old', ...authorities[maker]], {
        stdio: 'ignore',
      });
      const cluster = await plannedCluster(t, { engine });
      const imported = await cluster.run(['cert', 'ca-import', certificate, key]);
      t.is(imported.code, 0, imported.stderr);
      t.is(/lacks the key usage cRLSign/.test(imported.stderr), maker === 'kubeadm', imported.stderr);
      t.is((await cluster.run(['apply'])).code, 0);
      const up = await cluster.run(['up', '-d']);
      t.is(up.code, 0, up.stderr);

      const kit = { folder: cluster.at('users/app'), name: 'app' };
      const writes = (client: EtcdctlOptions) => isAllowed(client, 'put', '/app/a', '1');
      t.true(await writes({ kit }));

      // Active Directory's subjects have several common names: the last one is the user, and Users has no permissions.
      const [request, own, ownKey] = ['ad.csr', 'ad.crt', 'ad.key'].map((name) => join(folder, name)) as [
        string,
        string,
        string,
      ];
      const issue = (subject: string): EtcdctlOptions => {
        const wanted = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', ownKey];
        execFileSync('openssl', ['req', ...wanted, '-out', request, '-subj', subject], { stdio: 'ignore' });
        const signed = ['-CA', certificate, '-CAkey', key, '-days', '9', '-out', own];
        execFileSync('openssl', ['x509', '-req', '-in', request, '-set_serial', '99', ...signed], { stdio: 'ignore' });
        return { ...asUser(cluster, 'app'), cert: own, key: ownKey };
      };
      t.true(await writes(issue('/DC=example/CN=Users/CN=app')));
      t.false(await writes(issue('/DC=example/CN=app/CN=Users')));
      t.is((await cluster.run(['cert', 'revoke', 'app', '--yes'])).code, 0);
      await eventually('the revoked user is refused', async () => ((await writes({ kit })) ? undefined : true));
    },
  );
