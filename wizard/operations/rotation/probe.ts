import { isSignedBy } from '#pki';
import type { Member } from '../../plan/plan.js';
import { type Credentials, requestHealth, tlsHandshake } from '../../store/handshake.js';
import { type AuthorityContext, withDirAuthority } from '../../workspace/authority.js';

// Checks with temporary certificates whether a running member has loaded new CA certificates.

const probe = {
  profile: 'healthcheck-client',
  commonName: 'kube-etcd-healthcheck-client',
  names: [],
  days: 1,
} as const;

/** Issues a client certificate that is valid for a day and kept in memory only. @param folder of the CA, in DIR */
export const issueProbeCertificate = (opener: AuthorityContext, folder: string, now: Date): Promise<Credentials> =>
  withDirAuthority(opener, folder, async (authority) => {
    const { chainPem, keyPem } = await authority.issue({ ...probe, keyType: 'ecdsa-p256', now });
    return { cert: chainPem, key: keyPem };
  });

/** Whether the member accepts this client certificate. */
export async function acceptsClientCertificate(
  { host, clientPort }: Member,
  credentials: Credentials,
  signal: AbortSignal,
): Promise<boolean> {
  return (await requestHealth({ endpoint: { host, port: clientPort }, credentials, signal })).error === undefined;
}

/** Whether this CA signed the certificates that the member presents at its client and peer port. */
export async function servesCertificatesFromCa(
  { host, clientPort, peerPort }: Member,
  authority: string,
  credentials: Credentials,
  signal: AbortSignal,
): Promise<boolean> {
  const shakes = [clientPort, peerPort].map((port) => tlsHandshake({ endpoint: { host, port }, credentials, signal }));
  return (await Promise.all(shakes)).every(
    ({ chain: [leaf] }) => leaf !== undefined && isSignedBy({ pem: leaf.toString() }, { pem: authority }),
  );
}
