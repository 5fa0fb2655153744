import { requires } from '../support/required-tools.js';
import { LocalCluster } from './local-cluster.js';

requires('etcd', 'etcdctl').serial('five members of etcd come up from one plan', async (t) => {
  const theirs = await LocalCluster.start('etcd', 5);
  try {
    const { stdout, stderr } = await theirs.shell('app', 'etcdctl put /app/1 one && etcdctl endpoint health --cluster');
    t.is(`${stdout}${stderr}`.match(/is healthy/g)?.length, 5);
  } finally {
    await theirs.stop();
  }
});
