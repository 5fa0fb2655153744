import { basename } from 'node:path';
import type { Finding, FindingCode } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { renderCommand } from '../../util/errors/hints.ts';
import type { VerifyTarget } from './subject.ts';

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

export interface FindingWithFix extends Finding {
  /** What to do next, as text. */
  readonly next?: string;
  /** The arguments of `quorate`, if `next` is only that command. */
  readonly command?: readonly string[];
}

type FixCommand = Pick<FindingWithFix, 'next' | 'command'>;

/** @param obstacles - files that have to be moved away first */
export function fixCommand(command: readonly string[], obstacles: readonly (string | undefined)[] = []): FixCommand {
  const moves = obstacles.filter((path) => path !== undefined).map(moved);
  const next = [...moves, renderCommand(command)].join(' && ');
  return moves.length === 0 ? { next, command } : { next };
}

/** Adds the next command to each finding. Those that need a new certificate get the same one. */
export function addFixCommands(
  findings: readonly Finding[],
  subject: VerifyTarget | undefined,
): readonly FindingWithFix[] {
  const [fix] = fixes.find(([, codes]) => findings.some(({ code }) => codes.includes(code))) ?? [];
  const command = fix && subject && commandFor(fix, subject);
  return findings.map((finding) => {
    const isFixed = command !== undefined && fixes.some(([, codes]) => codes.includes(finding.code));
    if (isFixed) return { ...finding, ...command };
    return finding.hint === undefined ? finding : { ...finding, next: finding.hint };
  });
}

/** Undefined if another tool created the certificate. */
function commandFor(fix: Fix, { maker, certificate, key }: VerifyTarget): FixCommand | undefined {
  if (maker === 'other') return undefined;
  // `cert issue` does not overwrite files.
  if ('profile' in maker)
    return fixCommand(['cert', 'issue', maker.profile, basename(certificate, '.crt')], [certificate, key]);
  if (fix === 'renew' || fix === 'new-key') {
    const option = fix === 'new-key' && key !== undefined ? ['--new-key'] : [];
    return fixCommand(['cert', 'renew', maker.plan, ...option]);
  }
  const damaged = fix === 'move-certificate' ? certificate : fix === 'move-key' ? key : undefined;
  return fixCommand(['apply'], [damaged]);
}
