// Reads the files with which an etcd client authenticates and verifies servers.

import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { readCertificates } from '../x509/bundle.ts';
import { keyMatchesCertificate, pemOf } from '../x509/certificate.ts';
import { keyToPem } from '../x509/keys.ts';
import { readPrivateKey } from './key-pair.ts';

export interface ClientFilePaths {
  /** CA certificates that verify servers. */
  readonly ca?: string | undefined;
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
}

/** The contents of a client's files, in PEM. */
export interface ClientFiles {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

/**
 * Reads a client's files, and checks that the key belongs to the certificate. Certificates may be in PEM or DER.
 * @throws {@link PkiError} `bundle-refused` if the key does not belong to the certificate.
 * @throws {@link PkiError} `certificate-unreadable`, `key-unreadable` or a file error if a file cannot be read.
 */
export async function readClientFiles({ ca, certificate, key }: ClientFilePaths): Promise<ClientFiles> {
  const [authorities, chain, privateKey] = await Promise.all([
    ca === undefined ? undefined : readCertificates(ca),
    certificate === undefined ? undefined : readCertificates(certificate),
    key === undefined ? undefined : readPrivateKey(key),
  ]);
  const [leaf] = chain ?? [];
  if (leaf !== undefined && privateKey !== undefined && !keyMatchesCertificate(privateKey, leaf)) {
    const hint = `use a certificate with its own key; ${command('cert verify')} checks them`;
    throw new PkiError('bundle-refused', `${key} is not the key of ${certificate}`, { certificate, key, hint });
  }
  return {
    ...(authorities && { ca: pemOf(authorities) }),
    ...(chain && { cert: pemOf(chain) }),
    ...(privateKey && { key: keyToPem(privateKey) }),
  };
}
