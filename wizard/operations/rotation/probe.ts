import { type CustomProfile, isSignedBy, profiles } from '#pki';
import type { Member } from '../../plan/plan.js';
import { type Credentials, requestHealth, tlsHandshake } from '../../store/handshake.js';
import { type AuthorityContext, withDirAuthority } from '../../workspace/authority.js';

// Checks with temporary certificates whether a running member has loaded new CA certificates.

export const probeProfile: CustomProfile = {
  name: 'rotation-probe',
  extendedUsages: ['clientAuth'],
  nameKinds: [],
  namesRequired: false,
  commonName: 'required',
  daysDefault: 1,
  daysMax: 1,
};

const probe = { profile: probeProfile, commonName: 'quorate-rotation-probe', names: [] } as const;

const serverProbe = (host: string) => ({
  ...probe,
  profile: { ...profiles.server, name: probeProfile.name, daysDefault: 1 },
  names: [host],
});

/**
 * Issues a client certificate that is valid for a day.
 * @param folder of the CA, in DIR @param host makes it a server certificate too
 */
export const issueProbeCertificate = (
  opener: AuthorityContext,
  folder: string,
  now: Date,
  host?: string,
): Promise<Credentials> =>
  withDirAuthority(opener, folder, async (authority) => {
    const request = host === undefined ? probe : serverProbe(host);
    const { chainPem, keyPem } = await authority.issue({ ...request, keyType: 'ecdsa-p256', now });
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
