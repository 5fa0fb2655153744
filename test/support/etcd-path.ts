// Apart from required-tools.ts, which loads AVA: the programs in test/stored/ need this too.

import which from 'which';

/** The etcd in PATH, for tests that copy it to a server. Those are skipped if there is none. */
export const etcdPath = which.sync('etcd', { nothrow: true }) ?? 'etcd';
