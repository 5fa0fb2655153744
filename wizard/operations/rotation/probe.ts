import { ClusterError } from '#cluster';
import { type CustomProfile, isSignedBy, profiles } from '#pki';
import { isAdmitted } from '../../access/probes/admission.ts';
import { probeTimeoutMs } from '../../access/probes/members.ts';
import { type AuthorityContext, withDirAuthority } from '../../dir/authority.ts';
import { readAdoptedServerCas, readTrustBundle } from '../../dir/rotation-stage.ts';
import type { Session } from '../../dir/session.ts';
import { type Credentials, type Endpoint, tlsHandshake } from '../../members/client/handshake.ts';
import { hasPeerNetwork, type Member, type Plan, peerEndpoint } from '../../plan/plan.ts';
import { beginWork } from '../../util/errors/work.ts';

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
 * @param folder - The issuing CA's folder in DIR.
 * @param host - If given, the certificate is also a server certificate for this host.
 */
export const issueProbeCertificate = (
  opener: AuthorityContext & { readonly plan: Plan },
  folder: string,
  now: Date,
  host?: string,
): Promise<Credentials> =>
  withDirAuthority(opener, folder, async (authority) => {
    const request = host === undefined ? probe : serverProbe(host);
    beginWork();
    const { chainPem, keyPem } = await authority.issue({ ...request, keyType: opener.plan.pki.keyType, now });
    return { cert: chainPem, key: keyPem };
  });

/** Whether the member was seen to accept all of `trusted`, and to reject all of `dropped`. */
export async function admitsExactly(
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
  member: Member,
  trusted: readonly Credentials[],
  dropped: readonly Credentials[] = [],
): Promise<boolean> {
  const bundle = await readTrustBundle(dir);
  const ca = bundle + (await readAdoptedServerCas(dir, bundle));
  const at = { member, tls: { ca, ...trusted[0] }, call: { signal, timeoutMs: probeTimeoutMs } };
  const tryAll = (all: readonly Credentials[]): Promise<boolean[]> =>
    Promise.all(all.map((each) => isAdmitted(at, each)));
  try {
    return !(await tryAll(trusted)).includes(false) && !(await tryAll(dropped)).includes(true);
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return false;
  }
}

/**
 * Whether this CA signed the certificates that the member presents at its client and peer ports. A peer port on a
 * separate network is skipped if it can't be reached.
 */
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
