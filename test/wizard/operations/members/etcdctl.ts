import type { TestCluster } from '../../../support/local-cluster.js';
import { execute } from '../../../support/programs.js';

/** Runs etcdctl as root at the member with this client port. */
export function etcdctlOf(cluster: TestCluster) {
  const kit = (end: string): string => cluster.at(`users/root/${end}`);
  const tls = [`--cacert=${kit('ca.crt')}`, `--cert=${kit('root.crt')}`, `--key=${kit('root.key')}`];
  return async (port: number | undefined, ...words: string[]): Promise<string> => {
    const args = [`--endpoints=https://127.0.0.1:${port}`, ...tls, '--command-timeout=20s', ...words];
    return (await execute('etcdctl', args, { env: { ...process.env, ETCDCTL_API: '3' } })).stdout;
  };
}
