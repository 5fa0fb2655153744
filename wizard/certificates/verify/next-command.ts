import { basename } from 'node:path';
import type { Finding, FindingCode } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { command } from '../../errors/hints.js';
import type { VerifyTarget } from './subject.js';

// Finds the command that fixes a problem.

type Fix = 'move-certificate' | 'move-key' | 'new-key' | 'renew' | 'apply';

/** The fix for each finding code, the most invasive first. Each fix also resolves the codes listed after it. */
const fixes: readonly (readonly [Fix, readonly FindingCode[]])[] = [
  // Damaged files are never overwritten, so they have to be moved away first.
  ['move-certificate', ['certificate-unreadable']],
  ['move-key', ['key-unreadable']],
  ['new-key', ['weak-key', 'is-authority', 'not-in-ledger', 'revoked']],
  // The certificate matches the plan, so apply keeps it.
  ['renew', ['expired', 'expires-soon', 'chain-incomplete', 'chain-order', 'chain-surplus']],
  ['renew', ['no-usages', 'weak-signature']],
  ['apply', ['certificate-missing', 'key-missing', 'key-mismatch', 'wrong-authority', 'not-yet-valid']],
  ['apply', ['wrong-usage', 'wrong-name', 'no-names', 'names-missing', 'names-surplus', 'name-forbidden']],
];

const moved = (path: string): string => `mv ${quoteShellIfNeeded(path)} ${quoteShellIfNeeded(`${path}.old`)}`;

/** Adds the next command to each finding. Those that need a new certificate get the same one. */
export function addFixCommands(
  findings: readonly Finding[],
  subject: VerifyTarget | undefined,
): readonly (Finding & { readonly next?: string })[] {
  const [fix] = fixes.find(([, codes]) => findings.some(({ code }) => codes.includes(code))) ?? [];
  const fixCommand = fix && subject && commandFor(fix, subject);
  return findings.map((finding) => {
    const isFixed = fixCommand !== undefined && fixes.some(([, codes]) => codes.includes(finding.code));
    const next = isFixed ? fixCommand : finding.hint;
    return next === undefined ? finding : { ...finding, next };
  });
}

/** Undefined if another tool created the certificate. */
function commandFor(fix: Fix, { maker, certificate, key }: VerifyTarget): string | undefined {
  if (maker === 'other') return undefined;
  if ('profile' in maker) {
    // `cert issue` does not overwrite files.
    const there = [certificate, ...(key === undefined ? [] : [key])].map(moved);
    return [...there, command('cert issue', maker.profile, basename(certificate, '.crt'))].join(' && ');
  }
  if (fix === 'renew' || fix === 'new-key') {
    const option = fix === 'new-key' && key !== undefined ? ['--new-key'] : [];
    return command('cert renew', maker.plan, ...option);
  }
  const away = fix === 'move-certificate' ? certificate : fix === 'move-key' ? key : undefined;
  return [...(away === undefined ? [] : [moved(away)]), command('apply')].join(' && ');
}
