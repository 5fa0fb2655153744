// The result of trying a claim on the running cluster. A command reports success only for what a probe has confirmed.

import type { Reporter } from '../../dir/session.ts';
import { type ExitCode, exitCodes, WizardError } from '../../util/errors/errors.ts';
import { type Hint, renderHint } from '../../util/errors/hints.ts';
import { quoteIfNeeded } from '../../util/format.ts';
import { groupsOf } from '../../util/groups.ts';

/** What each claim says about its subjects. The keys are part of `--json`. */
const claims = {
  'kit-works': (users: string) => (users.includes(', ') ? `the kits of ${users} work` : `the kit of ${users} works`),
  'roles-apply': (subjects: string) => `the permissions of ${subjects} are in effect`,
  'certificate-rejected': (owners: string) => `the revoked certificate of ${owners} is rejected`,
  'certificate-unusable': (owners: string) =>
    `the revoked certificate of ${owners} still connects, but has no user: without another user's password it reaches no key, though some etcd releases let it use leases and compact the history`,
  'certificate-ignored': (owners: string) =>
    `no certificate is asked for, so that of ${owners} gives no access, and only passwords count`,
  'password-ended': (users: string) => `the old password of ${users} has ended`,
  'password-works': (users: string) => `the new password of ${users} signs in`,
  'user-removed': (users: string) => `${users} is no longer a user`,
  'backup-is-ours': (files: string) => `${files} is a backup of this cluster`,
  'gateway-needs-password': () => 'the HTTP gateway gives no access without a password',
  'root-signs-in': () => 'root signs in',
  'client-keeps-access': (clients: string) => `${clients} keeps access over gRPC`,
  'settings-in-effect': () => "the plan's settings are in effect",
  'starts-at-boot': () => "the installed files are the plan's, and start the member at boot",
} as const;

export type Claim = keyof typeof claims;

export type Outcome =
  | { readonly outcome: 'confirmed' }
  | { readonly outcome: 'refuted'; readonly found: string; readonly hint: Hint }
  | { readonly outcome: 'unverified'; readonly why: string };

export interface Statement {
  readonly claim: Claim;
  /** A user, a role, a member, or the owner of a certificate. */
  readonly subject: string;
  /** Of the certificate that the claim is about. */
  readonly serial?: string;
}

/** `member` is absent if the result does not depend on one. */
export type Verification = Statement & Outcome & { readonly member?: string };

export const confirmed: Outcome = { outcome: 'confirmed' };
export const refuted = (found: string, hint: Hint): Outcome => ({ outcome: 'refuted', found, hint });
export const unverified = (why: string): Outcome => ({ outcome: 'unverified', why });

export const isRefuted = (verification: Verification): verification is Verification & { outcome: 'refuted' } =>
  verification.outcome === 'refuted';

export const membersOf = (verifications: readonly Verification[]): string[] =>
  [...new Set(verifications.flatMap(({ member }) => member ?? []))].sort();

const maxSubjects = 10;

function listSubjects(verifications: readonly Verification[]): string {
  const subjects = [...new Set(verifications.map(({ subject }) => quoteIfNeeded(subject)))];
  const more = subjects.length > maxSubjects ? ` and ${subjects.length - maxSubjects} more` : '';
  return subjects.slice(0, maxSubjects).join(', ') + more;
}

function reasonOf(outcome: Outcome): string {
  if (outcome.outcome === 'confirmed') return '';
  return outcome.outcome === 'refuted' ? outcome.found : outcome.why;
}

/** Results that differ only in their subject or member, as one sentence. */
export type VerificationSummary = Outcome & { readonly claim: Claim; readonly text: string };

function summarize(group: readonly [Verification, ...Verification[]]): VerificationSummary {
  const [first] = group;
  const members = membersOf(group);
  const where = members.length === 0 ? '' : ` at ${members.join(', ')}`;
  const claim = claims[first.claim](listSubjects(group));
  const texts = {
    confirmed: `verified${where}: ${claim}`,
    unverified: `not verified${where} that ${claim}: ${reasonOf(first)}`,
    refuted: `${reasonOf(first)}${where}`,
  };
  return { ...first, text: texts[first.outcome] };
}

const order: readonly Outcome['outcome'][] = ['confirmed', 'unverified', 'refuted'];

/** The worst news last. */
export function summarizeVerifications(verifications: readonly Verification[]): readonly VerificationSummary[] {
  const groups = groupsOf(verifications, (each) => [each.claim, each.outcome, reasonOf(each)]);
  return groups.map(summarize).sort((a, b) => order.indexOf(a.outcome) - order.indexOf(b.outcome));
}

export const verificationsJson = (verifications: readonly Verification[]): readonly object[] =>
  verifications.map((each) => (isRefuted(each) ? { ...each, hint: renderHint(each.hint) } : each));

/** The hints of the refuted claims as one, with each step once. */
function mergeHints(summaries: readonly VerificationSummary[]): string {
  const hints = summaries.filter((summary) => summary.outcome === 'refuted').map(({ hint }) => hint);
  const steps = hints.flatMap((hint) => (typeof hint === 'string' ? hint : hint.map((step) => renderHint([step]))));
  return [...new Set(steps)].join('; ');
}

/** Even if they are confirmed, these claims tell of a limit that the user has to know. */
const caveats: readonly Claim[] = ['certificate-unusable', 'certificate-ignored'];

/**
 * Prints the last lines of a command.
 * @param sayConfirmed - prints what is confirmed without a caveat
 * @returns the command's exit code, which only a refuted claim changes
 */
export function reportVerifications(
  report: Reporter,
  verifications: readonly Verification[],
  sayConfirmed = report.say,
): ExitCode {
  const summaries = summarizeVerifications(verifications);
  for (const { outcome, claim, text } of summaries) {
    if (outcome === 'confirmed') (caveats.includes(claim) ? report.say : sayConfirmed)(text);
    else if (outcome === 'unverified') report.warn(text);
    else report.fail(text);
  }
  if (!verifications.some(isRefuted)) return exitCodes.done;
  report.hint(mergeHints(summaries));
  return exitCodes.failed;
}

/**
 * For an operation with a result of its own: warns of what is unverified.
 * @throws {@link WizardError} `unverified`
 */
export function requireNoRefutation(report: Reporter, verifications: readonly Verification[]): void {
  reportVerifications(
    report,
    verifications.filter(({ outcome }) => outcome === 'unverified'),
  );
  const refutations = summarizeVerifications(verifications.filter(isRefuted));
  if (refutations.length === 0) return;
  const what = refutations.map(({ text }) => text).join('; ');
  throw new WizardError('unverified', what, { hint: mergeHints(refutations) });
}
