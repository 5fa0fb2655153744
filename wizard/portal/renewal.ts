import { type KeyObject, X509Certificate } from 'node:crypto';
import { dayMs, isKeyOf } from '#pki';
import type { PortalFiles } from './files.js';
import type { IssuedCertificate } from './records/invitations.js';
import { enrolmentTime } from './records/revocations.js';
import { sealIdOf } from './records/sealed.js';

/** Certificates for one key within a day. */
const renewalsMax = 10;

/** The holder of a client certificate, who has proven possession of its key in the TLS handshake. */
export interface Caller {
  readonly name: string;
  readonly serial: string;
  readonly certificate: X509Certificate;
}

/** The parts of a client kit that change. */
export interface RenewedKit {
  readonly certificate: string;
  readonly ca: string;
  readonly endpoints: readonly string[];
}

/**
 * Whether the present key of the portal's CA has signed a certificate. The chain above is ignored, so that a user who missed a
 * rotation of the cluster's CA can still renew.
 */
export const isSignedBy = ({ authority }: PortalFiles, certificate: X509Certificate): boolean =>
  certificate.verify(new X509Certificate(authority.certificate.pem).publicKey);

/** Issues a certificate that derives from an invitation, or from an earlier certificate. */
export async function issueFrom(
  { authority, settings, seal }: PortalFiles,
  origin: Pick<IssuedCertificate, 'name' | 'at' | 'enrolledAt' | 'account'>,
  key: KeyObject,
  now: Date,
): Promise<IssuedCertificate> {
  const { name, account } = origin;
  const { serial, notAfter, certificatePem } = await authority.issue({
    commonName: name,
    key,
    days: settings.days,
    now,
  });
  return {
    name,
    serial,
    at: now.toISOString(),
    ends: notAfter.toISOString(),
    certificate: certificatePem,
    enrolledAt: enrolmentTime(origin),
    account,
    sealId: sealIdOf(seal),
  };
}

/** The latest certificate for a key that was renewed often today, which is returned instead of another one. */
export function recentOf(
  valid: readonly IssuedCertificate[],
  key: KeyObject,
  now: Date,
): IssuedCertificate | undefined {
  const since = new Date(now.getTime() - dayMs).toISOString();
  const today = valid.filter(({ at, certificate }) => at > since && isKeyOf(key, { pem: certificate }));
  return today.length < renewalsMax ? undefined : today.reduce((a, b) => (b.at > a.at ? b : a));
}
