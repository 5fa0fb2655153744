import { errorFinding, type Finding, type PlanFinding } from '../util/errors/finding.ts';
import type { PlanParts } from './parts.ts';
import type { CipherSuite, KeyType } from './plan.ts';

// Checks that the cipher suites work with the members' keys.

/** @param keyType - A key type of the plan, or one of Node.js, such as `rsa`. */
export const suiteKindOf = (keyType: string): 'RSA' | 'ECDSA' => (keyType.startsWith('rsa') ? 'RSA' : 'ECDSA');

export const worksWithKey = (suite: string, keyType: string): boolean =>
  suite.includes(`_${suiteKindOf(keyType)}_WITH_`);

/** Each suite is for one type of key. If none fits a member's key, all TLS 1.2 connections to it fail. */
function pairFinding(suites: readonly CipherSuite[], keyType: KeyType): Finding | undefined {
  if (suites.some((suite) => worksWithKey(suite, keyType))) return undefined;
  const hint = `add TLS_ECDHE_${suiteKindOf(keyType)}_WITH_AES_128_GCM_SHA256 to cluster.cipherSuites, or choose another keyType`;
  return { what: `none of the cipher suites works with a key of type ${keyType}`, hint };
}

export function checkCipherSuites({ suites, pki, members }: PlanParts): PlanFinding[] {
  if (suites === undefined || suites.length === 0) return [];
  const findings: PlanFinding[] = [];
  const inherits = members.some(({ value }) => value.keyType === undefined);
  const shared = pki === undefined || !inherits ? undefined : pairFinding(suites, pki.keyType);
  if (shared !== undefined) findings.push(errorFinding(['pki', 'keyType'], shared.what, shared.hint));
  for (const { path, value } of members) {
    const own = value.keyType === undefined ? undefined : pairFinding(suites, value.keyType);
    if (own !== undefined) findings.push(errorFinding([...path, 'keyType'], own.what, own.hint));
  }
  return findings;
}
