// Verifies a certificate that another tool has created. No plan says what it is for, or which files belong to it.

import { basename } from 'node:path';
import { type Certificate, type Finding, inspectCertificate, isSignedBy, readCertificates } from '#pki';
import { isIpAddress } from '../../plan/address.ts';
import { command } from '../../util/errors/hints.ts';
import type { SkippedCheck } from '../../util/errors/skipped.ts';
import { isReadDenied } from '../../util/file-access.ts';
import { addFixCommands } from './next-command.ts';
import { withRepairHints } from './repair.ts';
import type { VerifyTarget } from './subject.ts';
import type { RevocationSources, VerificationResult, VerifyOptions } from './verify.ts';

/** A certificate without extended key usages only shows its purpose by how it is named. */
function guessProfile(leaf: Certificate, path: string): 'server' | 'peer' | undefined {
  const words = `${basename(path)} ${leaf.commonName}`;
  const profile = /peer/i.test(words) ? 'peer' : 'server';
  if (leaf.extendedUsages.length > 0) return leaf.extendedUsages.includes('serverAuth') ? profile : undefined;
  if (leaf.isAuthority || /client|apiserver/i.test(words)) return undefined;
  const isOfHost = leaf.commonName === 'localhost' || isIpAddress(leaf.commonName);
  return isOfHost || /server|peer/i.test(words) ? profile : undefined;
}

function skippedChecksOf(
  leaf: Certificate,
  { certificate: where, key }: VerifyTarget,
  { list, register }: RevocationSources,
): SkippedCheck[] {
  const skipped: SkippedCheck[] = [];
  if (key === undefined) skipped.push({ where, check: 'its key', why: 'not found in the same folder' });
  else if (isReadDenied(key)) skipped.push({ where, check: 'its key', why: 'permission denied' });
  const signers = [...(list?.signers ?? []), ...(register?.authorities ?? [])];
  if (!signers.some((each) => isSignedBy(leaf, each)))
    skipped.push({ where, check: 'revocation', why: 'no revocation list of its CA' });
  const isBare = leaf.extendedUsages.length + leaf.names.length === 0;
  if (isBare && guessProfile(leaf, where) === undefined) {
    const next = `a server needs names; if a member uses it: ${command('doctor UNIT-FILE')}`;
    skipped.push({ where, check: 'names', why: 'it has none, and its purpose is unknown', next });
  }
  return skipped;
}

/** `cert renew` knows only the certificates in DIR. */
const withForeignRenewalHint = (finding: Finding): Finding =>
  finding.code === 'expired' || finding.code === 'expires-soon'
    ? { ...finding, hint: 'renew it with the tool that issued it' }
    : finding;

export async function verifyForeignCertificate(
  subject: VerifyTarget,
  known: RevocationSources,
  { dir, now }: VerifyOptions,
): Promise<VerificationResult> {
  const { title, certificate, ca } = subject;
  // `inspectCertificate` reports why it is unreadable.
  const [leaf] = await readCertificates(certificate).catch(() => []);
  const key = subject.key === undefined || isReadDenied(subject.key) ? undefined : subject.key;
  const profile = leaf && guessProfile(leaf, certificate);
  const guessed = profile !== undefined && leaf?.extendedUsages.length === 0 ? { use: profile } : {};
  const inspected = await inspectCertificate({ ...subject, ...known, ...guessed, key, now });
  const found = inspected.map(withForeignRenewalHint);
  const files = key === undefined ? undefined : { certificate, key };
  const findings =
    profile === undefined ? found : await withRepairHints(found, { hosts: [], ca, dir, profile, current: leaf, files });
  return {
    title,
    where: certificate,
    findings: addFixCommands(findings, subject),
    skipped: leaf === undefined ? [] : skippedChecksOf(leaf, subject, known),
  };
}
