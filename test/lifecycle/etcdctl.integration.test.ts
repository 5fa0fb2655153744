import { join } from 'node:path';
import { asUser, isAllowed } from '../support/etcdctl.ts';
import { appliedCluster } from '../support/local-cluster.ts';
import { requires } from '../support/required-tools.ts';
import { credentialsOf } from './clients.ts';
import { etcdctl, etcdctlWithRetries } from './etcdctl.ts';
import type { Site } from './site.ts';

const here: Pick<Site, 'onAdminMachine'> = { onAdminMachine: (program, ...args) => [program, args] };

for (const engine of ['included', 'etcd'] as const)
  requires('etcd', 'etcdctl').test(`a rejected client is told from an unavailable member: ${engine}`, async (t) => {
    const [cluster, other] = [await appliedCluster(t, { engine }), await appliedCluster(t)];
    const app = await credentialsOf({ user: 'app', folder: cluster.at('users/app') });
    const outcome = async (credentials = app, key = '/app/a') =>
      (await etcdctlWithRetries(here, credentials, ['get', key])).outcome;
    t.is((await etcdctl(here, app, ['get', '/app/a'])).outcome, 'unavailable');
    t.is((await cluster.run(['up', '--detach'])).code, 0);
    t.is(await outcome(), 'allowed');
    t.is(await outcome(app, '/other'), 'denied');
    t.is(await outcome({ ...app, ca: join(other.dir, 'pki/ca.crt') }), 'rejected');
    t.is(
      await outcome({ ...app, certificate: other.at('users/app/app.crt'), key: other.at('users/app/app.key') }),
      'rejected',
    );

    const pid = cluster.pid('m1') ?? t.fail('m1 does not run');
    process.kill(pid, 'SIGSTOP');
    try {
      await t.throwsAsync(isAllowed({ ...asUser(cluster, 'app'), timeoutSeconds: 1 }, 'get', '/app/a'), {
        message: /neither allowed nor refused/,
      });
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  });
