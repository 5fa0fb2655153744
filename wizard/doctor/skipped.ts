// Collects the checks that did not run. They travel among the findings, and are separated for output.

import type { SkippedCheck } from '../util/errors/skipped.ts';
import type { DoctorCode, DoctorFinding } from './finding.ts';

/** Findings that only say that a check did not run, with that check. */
const checksOfNotes: Readonly<Partial<Record<DoctorCode, string>>> = {
  'agreement-unknown': 'comparison with the other members',
  'backups-unknown': 'backups',
  'certificates-unseen': 'certificates and TLS settings',
  'edits-unknown': 'pending edits',
  'expiry-unknown': 'expiry',
  'figures-unread': 'disk latency and quota',
  'files-elsewhere': 'certificate, key and CA',
  'ledger-unread': 'comparison with the ledger',
  'values-unknown': 'some settings',
};

/** Problems that also prevent checks. */
const preventedBy: Readonly<Partial<Record<DoctorCode, Pick<SkippedCheck, 'check' | 'why'>>>> = {
  'authority-unreadable': { check: 'all that depends on it', why: 'a file is unreadable' },
  'ca-not-imported': { check: 'the ledger and the certificates of users', why: 'no CA key' },
  'no-settings': { check: 'contents', why: 'no etcd command or settings were recognised' },
  'not-let-in': { check: 'what only root may read', why: 'not signed in as root' },
  'settings-incomplete': { check: 'some settings', why: 'they are not in these files' },
  'store-unreachable': { check: 'members, users and roles', why: 'no response' },
  'store-unreadable': { check: 'members, users and roles', why: 'the request failed' },
  unreachable: { check: 'certificate and TLS settings', why: 'no connection' },
  'values-unknown': { check: 'some settings', why: 'only known at startup' },
  'version-unsupported': { check: 'whether it starts', why: 'its version is too old' },
};

/** Whether a finding is shown as a skipped check only. */
const isSkipNote = ({ code, severity }: DoctorFinding): boolean => severity === 'info' && code in checksOfNotes;

function skippedCheckOf(finding: DoctorFinding): SkippedCheck | undefined {
  const { code, where, what, hint, skipped } = finding;
  if (skipped !== undefined) return { where, ...skipped, next: hint };
  const check = checksOfNotes[code];
  if (check !== undefined && isSkipNote(finding)) return { where, check, why: what, next: hint };
  const prevented = preventedBy[code];
  return prevented && { where, ...prevented };
}

export interface DoctorReport {
  readonly found: readonly DoctorFinding[];
  readonly skipped: readonly SkippedCheck[];
}

export function toDoctorReport(findings: readonly DoctorFinding[]): DoctorReport {
  const skipped = findings.flatMap((each) => skippedCheckOf(each) ?? []);
  return {
    found: findings.filter((each) => each.code !== 'not-checked' && !isSkipNote(each)),
    skipped: [...new Map(skipped.map((each) => [JSON.stringify(each), each])).values()],
  };
}
