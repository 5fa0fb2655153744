// The credentials that people try by mistake, for a running cluster of the tests.

import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { copyKit, exits } from '../../../support/kit-copies.ts';
import type { TestCluster } from '../../../support/local-cluster.ts';

export interface KitFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

interface CertificateOptions {
  readonly subject?: string;
  readonly usage?: string;
  readonly days?: number;
  /** The path of its certificate and key, without their extensions. */
  readonly issuer?: string;
}

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

/** Creates kits that each have one mistake, by the name of that mistake. */
export async function createWrongKits(t: ExecutionContext, cluster: TestCluster): Promise<Record<string, KitFiles>> {
  const folder = cluster.at('../wrong');
  mkdirSync(folder);
  const { ca } = copyKit(cluster, 'root');
  const openssl = (...words: readonly string[]) => execFileSync('openssl', words, { cwd: folder, stdio: 'pipe' });
  const issue = (name: string, options: CertificateOptions = {}): KitFiles => {
    const { subject = '/CN=root', usage = 'clientAuth', days = 1, issuer = cluster.at('pki/ca') } = options;
    const [cert, key] = [join(folder, `${name}.crt`), join(folder, `${name}.key`)];
    writeFileSync(join(folder, 'ext'), `extendedKeyUsage=${usage}`);
    openssl('req', ...newKey, '-subj', subject, '-keyout', key, '-out', 'csr');
    const signer = ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`];
    openssl('x509', '-req', '-in', 'csr', ...signer, '-days', String(days), '-extfile', 'ext', '-out', cert);
    return { ca, cert, key };
  };
  openssl('req', '-x509', ...newKey, '-subj', '/CN=Other', '-keyout', 'other.key', '-out', 'other.crt');
  const revoked = issue('revoked');
  await exits(t, cluster, 0, 'cert', 'revoke', revoked.cert, '--yes');
  return {
    'an expired certificate': issue('expired', { days: -1 }),
    'a certificate of another CA': issue('foreign', { issuer: 'other' }),
    'a revoked certificate': revoked,
    'a certificate for servers only': issue('server', { usage: 'serverAuth' }),
    'a common name that is no user': issue('stranger', { subject: '/CN=stranger' }),
    'no common name': issue('nameless', { subject: '/O=Corp' }),
    'a user without the role root': issue('app', { subject: '/CN=app' }),
    'a wrong CA file': { ...issue('root'), ca: join(folder, 'other.crt') },
  };
}
