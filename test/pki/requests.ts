import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type Certified, type classicalKeyTypes, parseCertificateRequest } from '#pki';
import { type Bench, now } from './setting.ts';

export type ClassicalKeyType = (typeof classicalKeyTypes)[number];

export const opensslKeys: Readonly<Record<ClassicalKeyType, readonly string[]>> = {
  'ecdsa-p256': ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'],
  'ecdsa-p384': ['ec', '-pkeyopt', 'ec_paramgen_curve:P-384'],
  ed25519: ['ed25519'],
  'rsa-2048': ['rsa:2048'],
  'rsa-3072': ['rsa:3072'],
  'rsa-4096': ['rsa:4096'],
};

export const certify = (
  { authority }: Bench,
  csr: string | Buffer,
  request: { commonName?: string; names?: readonly string[]; organization?: string } = {},
): Promise<Certified> =>
  authority.certify({
    profile: 'client',
    commonName: 'app',
    names: [],
    days: 30,
    now,
    ...request,
    csr: parseCertificateRequest(Buffer.from(csr), 'app.csr'),
  });

/**
 * Lets openssl write a request with these options.
 * @returns the request and its key
 */
export function byOpenssl(
  folder: string,
  options: readonly string[],
  key: readonly string[] = opensslKeys['ecdsa-p256'],
) {
  const [csrPath, keyPath] = [`${folder}/o.csr`, `${folder}/o.key`];
  const made = ['req', '-new', '-newkey', ...key, '-nodes', '-keyout', keyPath, '-out', csrPath, ...options];
  execFileSync('openssl', made, { stdio: 'ignore' });
  return { csr: readFileSync(csrPath), keyPem: readFileSync(keyPath, 'utf8') };
}
