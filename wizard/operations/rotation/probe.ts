import { type CustomProfile, isSignedBy, profiles } from '#pki';
import { type Credentials, type Endpoint, requestHealth, tlsHandshake } from '../../client/handshake.js';
import { hasPeerNetwork, type Member, type Plan, peerEndpoint } from '../../plan/plan.js';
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
  opener: AuthorityContext & { readonly plan: Plan },
  folder: string,
  now: Date,
  host?: string,
): Promise<Credentials> =>
  withDirAuthority(opener, folder, async (authority) => {
    const request = host === undefined ? probe : serverProbe(host);
    const { chainPem, keyPem } = await authority.issue({ ...request, keyType: opener.plan.pki.keyType, now });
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

/** Whether this CA signed the certificates that the member presents at its client and peer port. A peer network may be out of reach. */
export async function servesCertificatesFromCa(
  member: Member,
  authority: string,
  credentials: Credentials,
  signal: AbortSignal,
): Promise<boolean> {
  const leafAt = async (endpoint: Endpoint) => (await tlsHandshake({ endpoint, credentials, signal })).chain[0];
  const [server, peer] = await Promise.all([
    leafAt({ host: member.host, port: member.clientPort }),
    leafAt(peerEndpoint(member)),
  ]);
  const leaves = peer === undefined && hasPeerNetwork(member) ? [server] : [server, peer];
  return leaves.every((leaf) => leaf !== undefined && isSignedBy({ pem: leaf.toString() }, { pem: authority }));
}
