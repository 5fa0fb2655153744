// Compares which clients a member accepts before and after its takeover. Pure.

import type { Certificate } from '#pki';
import { isSignedBy } from '#pki';
import { memberAltNames } from '../../artifacts/members.ts';
import { hasKeyOf } from '../../dir/trusted-cas.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import type { Finding } from '../../util/errors/finding.ts';
import type { OldMember } from './old-member.ts';
import { isEnabled, valueOfFlag } from './old-settings.ts';

/** What members trust after the takeover. */
export interface NewTrust {
  readonly root: Certificate;
  /** The certificate by which members trust the cluster's CA, followed by the CAs above it. */
  readonly anchors: readonly [Certificate, ...Certificate[]];
  /** The CAs in `pki.trustedCas`. */
  readonly listed: readonly Certificate[];
  /** The CA that signs the members' new certificates. */
  readonly signer: Certificate;
  /** A description of each revoked certificate, by serial number. */
  readonly revoked: ReadonlyMap<string, string>;
}

/**
 * Finds reasons to refuse a takeover: it would admit clients that the member now rejects, or break the rolling restart.
 */
export function findTrustObstacles(plan: Plan, old: OldMember, { anchors, revoked }: NewTrust): Finding[] {
  const findings: Finding[] = [];
  if (valueOfFlag(old.settings, 'client-cert-allowed-hostname') !== undefined)
    findings.push({
      what: 'a takeover would admit the clients that --client-cert-allowed-hostname rejects',
      hint: 'restrict them with users and roles instead, and restart etcd without that flag',
    });
  if (old.trusted?.some((each) => hasKeyOf(anchors, each)) === false)
    findings.push({
      what: `a takeover would admit all clients of ${anchors[0].commonName}, which is not in its --trusted-ca-file`,
      hint: 'if that is intended, append that CA to the file',
    });
  if (plan.members.length > 1 && old.peer !== undefined && revoked.has(old.peer.serial))
    findings.push({
      what: `its peer certificate ${old.peer.serial} is revoked, so members that are taken over would reject it`,
      hint: 'first replace the certificate in its --peer-cert-file',
    });
  return findings;
}

/**
 * Describes how a takeover changes the certificates that the member presents and accepts. Lost settings are reported
 * elsewhere.
 */
export function describeTrustChanges(plan: Plan, member: Member, old: OldMember, trust: NewTrust): string[] {
  const { server, trusted = [], settings, revocations } = old;
  // Members often share one certificate, with the names of all.
  const certified = plan.members.flatMap((each) => memberAltNames(plan, each, 'server'));
  const names = [...(server?.names.map(({ value }) => value) ?? []), ...(server?.otherNames ?? [])];
  const ignoresNames = trusted.length > 0 && !isEnabled(valueOfFlag(settings, 'client-cert-auth'));
  return [
    ...trusted
      .filter((each) => !hasKeyOf([trust.anchors[0], ...trust.listed], each))
      .map(
        ({ commonName }) =>
          `will no longer have the CA ${commonName} in its trusted CAs, which its clients may need; pki.trustedCas keeps it`,
      ),
    ...(server === undefined || isSignedBy(server, trust.signer)
      ? []
      : [
          `will present a certificate of ${trust.signer.commonName} instead of ${server.issuer}: its clients have to trust ${trust.root.commonName}`,
        ]),
    ...names
      .filter((name) => !certified.includes(name))
      .map((name) => `will not have ${name} in its certificate: add the names that clients use to its addresses`),
    ...[...trust.revoked]
      .filter(([serial]) => !revocations.has(serial))
      .map(([, title]) => `will reject ${title}, which is revoked`),
    ...(ignoresNames ? ['will accept a certificate as the login of the user that it names, without a password'] : []),
  ].map((line) => `${member.name} ${line}`);
}
