// Checks certificates and revocation lists against RFC 5280, as far as it applies to a private CA.

import { PkiError } from '../errors.ts';
import { readBytes } from '../files/read-files.ts';
import { describePemItems, parsePemItems } from '../x509/contents.ts';
import { DerError } from '../x509/der.ts';
import { type CertificateFields, readCertificateFields, readRevocationListFields } from '../x509/fields.ts';
import { authorityRules } from './authority-rules.ts';
import { certificateRules } from './certificate-rules.ts';
import { altNameRules, extensionRules } from './extension-rules.ts';
import { crlRules } from './list-rules.ts';
import type { Rule, Rules } from './rule.ts';

/** Every rule for certificates, in the order of RFC 5280. */
export const certificateLintRules: Rules<CertificateFields> = {
  ...certificateRules,
  ...extensionRules,
  ...authorityRules,
  ...altNameRules,
};

export interface LintFinding {
  readonly rule: string;
  /** The source of the rule: `RFC 5280 4.1.2.2`. */
  readonly source: string;
  readonly severity: 'error' | 'warning';
  readonly message: string;
}

/** The lint findings for one certificate or revocation list in a file. */
export interface LintResult {
  /** The position among the file's certificates and revocation lists, starting at 1. */
  readonly place: number;
  readonly kind: 'certificate' | 'revocation list' | 'unreadable';
  readonly findings: readonly LintFinding[];
}

/** The size limit for a file, in bytes. For comparison, a list of 100,000 revoked certificates takes five megabytes. */
const maxLintSize = 67_108_864;

/**
 * Checks all certificates and revocation lists in a PEM or DER file. Ignores other blocks, such as keys.
 * @throws {@link PkiError} `certificate-unreadable` if there is nothing to check, or a file error such as
 *   `file-missing`.
 */
export async function lintFile(path: string): Promise<readonly LintResult[]> {
  const bytes = await readBytes(path, maxLintSize);
  const hint = 'use certificates and revocation lists in PEM or DER';
  if (bytes.length > maxLintSize) {
    throw new PkiError('certificate-unreadable', `${path} has more than ${maxLintSize} bytes`, { path, hint });
  }
  return lintBytes(bytes, path);
}

/**
 * Checks all certificates and revocation lists in the content of a PEM or DER file.
 * @param where - The source of the content, for messages.
 */
export function lintBytes(bytes: Buffer, where: string): readonly LintResult[] {
  const wanted = {
    code: 'certificate-unreadable',
    what: 'certificate or revocation list',
    labels: ['CERTIFICATE'],
    where,
  } as const;
  const items = parsePemItems(bytes, wanted);
  const known = items.filter(({ kind }) => kind === 'certificate' || kind === 'revocation list');
  if (known.length > 0)
    return known.map(({ kind, der }, index) => ({
      place: index + 1,
      ...(kind === 'certificate' ? lintCertificate(der) : lintList(der)),
    }));
  const held = describePemItems(items);
  const hint =
    'only certificates and revocation lists are checked; certificate requests are checked by quorate cert issue --csr';
  throw new PkiError('certificate-unreadable', `${where} contains no certificate or revocation list, only: ${held}`, {
    where,
    hint,
  });
}

const lintCertificate = (der: Buffer): Omit<LintResult, 'place'> =>
  lintAs('certificate', () => readCertificateFields(der), certificateLintRules);

const lintList = (der: Buffer): Omit<LintResult, 'place'> =>
  lintAs('revocation list', () => readRevocationListFields(der), crlRules);

function lintAs<Fields>(
  kind: 'certificate' | 'revocation list',
  read: () => Fields,
  rules: Rules<Fields>,
): Omit<LintResult, 'place'> {
  try {
    return { kind, findings: findingsOf(rules, read()) };
  } catch (error) {
    return unreadable(kind, error);
  }
}

function unreadable(what: 'certificate' | 'revocation list', error: unknown): Omit<LintResult, 'place'> {
  if (!(error instanceof DerError)) throw error;
  const source = what === 'certificate' ? 'RFC 5280 4.1' : 'RFC 5280 5.1';
  const message = `it is not a ${what} in DER: ${error.message}`;
  return { kind: 'unreadable', findings: [{ rule: 'readable', source, severity: 'error', message }] };
}

const findingsOf = <Subject>(rules: Rules<Subject>, subject: Subject): LintFinding[] =>
  Object.entries(rules).flatMap(([id, rule]) => {
    const message = violationOf(rule, subject);
    return message ? [{ rule: id, source: rule.source, severity: rule.severity, message }] : [];
  });

function violationOf<Subject>(rule: Rule<Subject>, subject: Subject): string | false | undefined {
  try {
    return rule.check(subject);
  } catch (error) {
    if (error instanceof DerError) return `it cannot be read: ${error.message}`;
    throw error;
  }
}
