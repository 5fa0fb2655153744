import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type Authority, createAuthority } from '../../pki/index.ts';
import { temporaryFolder } from './folders.ts';

/** PEM, as a TLS client or server takes it. */
export interface TlsFiles {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface TestAuthority {
  readonly ca: string;
  /** For 127.0.0.1 and localhost unless names are given. */
  server(names?: readonly string[]): Promise<TlsFiles>;
  /** An empty name gives a certificate for the gateway. */
  client(commonName: string): Promise<TlsFiles>;
}

/** An authority of this test's own, made by our own pki wing. */
export async function testAuthority(t: ExecutionContext): Promise<TestAuthority> {
  const now = new Date();
  const folder = join(temporaryFolder(t), 'pki');
  const authority = await createAuthority({ folder, commonName: 'test ca', days: 2, now });
  const ca = authority.certificate.pem;
  return {
    ca,
    server: (names = ['127.0.0.1', 'localhost']) => issued(authority, 'server', 'server', names),
    client: (commonName) =>
      commonName === ''
        ? issued(authority, 'proxy-client', '', ['localhost'])
        : issued(authority, 'client', commonName, []),
  };
}

async function issued(
  authority: Authority,
  profile: 'server' | 'client' | 'proxy-client',
  commonName: string,
  names: readonly string[],
): Promise<TlsFiles> {
  const request = { profile, commonName, names, days: 1, now: new Date() } as const;
  const { chainPem, keyPem } = await authority.issue(request);
  return { ca: authority.certificate.pem, cert: chainPem, key: keyPem };
}
