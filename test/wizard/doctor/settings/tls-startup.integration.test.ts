// TLS settings that are well formed, but with which etcd exits.

import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../../../support/folders.ts';
import { execute } from '../../../support/programs.ts';
import { withEtcd } from './agreement.ts';
import { examine } from './examine.ts';
import type { Observed } from './probe.ts';

const probe = fileURLToPath(new URL('probe.ts', import.meta.url));

for (const [scheme, curve, cipher, starts] of [
  ['https', 'P-256', 'AES_128_GCM_SHA256', true],
  ['https', 'P-256', 'AES_256_GCM_SHA384', false],
  ['http', 'P-256', 'AES_256_GCM_SHA384', true],
  ['https', 'secp256k1', 'AES_128_GCM_SHA256', false],
] as const)
  withEtcd.test(`doctor agrees with etcd on whether it starts with ${scheme}, ${curve} and ${cipher}`, async (t) => {
    const cwd = temporaryFolder(t);
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:${curve} -nodes -keyout a.key -out a.crt -subj /CN=a`;
    await execute('openssl', request.split(' '), { cwd });
    const command = [
      'etcd',
      `--listen-client-urls=${scheme}://127.0.0.1:2379`,
      `--advertise-client-urls=${scheme}://127.0.0.1:2379`,
      `--cert-file=${cwd}/a.crt`,
      `--key-file=${cwd}/a.key`,
      `--cipher-suites=TLS_ECDHE_ECDSA_WITH_${cipher}`,
    ];
    const args = ['--map-root-user', '--net', process.execPath, probe, JSON.stringify({ command })];
    const observed: Observed = JSON.parse((await execute('unshare', args, { cwd })).stdout);
    t.is(observed.starts, starts, observed.log);
    t.is((await examine(t, command.join(' '))).members[0]?.starts, starts);
  });
