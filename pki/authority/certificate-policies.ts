// Checks the policy extensions of a CA (RFC 5280 4.2.1.4, 4.2.1.11). Each rule is one that only some versions
// of Go apply, so a CA that breaks it may work until etcd or a client is upgraded.

import { contextTag, type DerValue, derTags, hasLargeArc, readChildren } from '../x509/der.ts';
import { type ExtensionName, findExtension, readExtensionSequence } from '../x509/extensions.ts';
import type { CertificateFields } from '../x509/fields.ts';

function elementsOf(fields: CertificateFields, name: ExtensionName): DerValue[] {
  const field = findExtension(fields, name);
  return field === undefined ? [] : readExtensionSequence(field, name);
}

/** Returns the reasons why verifiers can't parse the policies of a CA. */
export function policyListProblems(fields: CertificateFields): string[] {
  const policies = elementsOf(fields, 'certificatePolicies').flatMap((policy) =>
    readChildren(policy, derTags.sequence, 'a policy').slice(0, 1),
  );
  const reasons: string[] = [];
  if (policies.some(hasLargeArc))
    reasons.push('a policy has an object identifier with a number above 2147483647, which older etcd clients reject');
  if (new Set(policies.map(({ content }) => content.toString('hex'))).size < policies.length)
    reasons.push('it lists the same policy twice, which newer etcd clients reject');
  return reasons;
}

/**
 * Returns the reasons why policy validation (RFC 5280 6.1) fails below an intermediate CA. Quorate's certificates have
 * no policy, so they must all be among those that `requireExplicitPolicy` skips.
 * @param following - The greatest number of certificates below this CA in a chain.
 */
export function policyValidationProblems(fields: CertificateFields, following: number): string[] {
  const skipped = elementsOf(fields, 'policyConstraints').find(({ tag }) => tag === contextTag(0))?.content;
  if (skipped?.length !== 1 || skipped.readInt8() > following) return [];
  return [
    "its policy constraints require a certificate policy (requireExplicitPolicy), and Quorate's certificates have none",
  ];
}
