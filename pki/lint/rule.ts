// The types and helper functions that all lint rules share.

import { derTags, readChildren, readValue, tryParseDer } from '../x509/der.ts';
import {
  basicConstraints,
  type ExtensionHolder,
  type ExtensionName,
  findExtension,
  keyUsages,
} from '../x509/extensions.ts';
import type { AlgorithmField, CertificateFields, SignedFields, TimeField } from '../x509/fields.ts';
import { weakSignatureAlgorithms } from '../x509/signature-algorithms.ts';

export interface Rule<Subject> {
  /** The section with the rule: `RFC 5280 4.1.2.2`. */
  readonly source: string;
  /** `error` for a MUST or MUST NOT in the specification, and `warning` for a SHOULD or SHOULD NOT. */
  readonly severity: 'error' | 'warning';
  /**
   * Returns a message if the subject violates the rule, and otherwise false or undefined.
   * @throws {@link DerError} if a field is unreadable.
   */
  check(subject: Subject): string | false | undefined;
}

export type Rules<Subject> = Readonly<Record<string, Rule<Subject>>>;

export type Check<Subject> = Rule<Subject>['check'];

export const mustRule = <Subject>(source: string, check: Check<Subject>): Rule<Subject> => ({
  source,
  severity: 'error',
  check,
});

export const shouldRule = <Subject>(source: string, check: Check<Subject>): Rule<Subject> => ({
  source,
  severity: 'warning',
  check,
});

/** Joins the messages of all violations. */
export const joinViolations = (...messages: readonly (string | undefined | false)[]): string | undefined => {
  const said = messages.filter((message) => typeof message === 'string');
  return said.length === 0 ? undefined : said.join('; ');
};

/** Whether a DER integer is encoded in as few octets as possible (X.690 8.3.2). */
export const isMinimalDerInteger = (octets: Buffer): boolean =>
  octets.length > 0 && !/^(00[0-7]|ff[89a-f])/.test(octets.toString('hex', 0, 2));

const lastOfUtcTime = 2049;

/** Returns what is wrong with the type or format of a time (RFC 5280 4.1.2.5), or undefined if nothing is. */
export function timeProblem(what: string, time: TimeField | undefined): string | undefined {
  if (time === undefined) return undefined;
  const { kind, text, date } = time;
  if (date === undefined) return `${what} is not a time (${JSON.stringify(text)})`;
  const wanted = date.getUTCFullYear() <= lastOfUtcTime ? 'UTCTime' : 'GeneralizedTime';
  const form = kind === 'UTCTime' ? /^\d{12}Z$/ : /^\d{14}Z$/;
  return joinViolations(
    kind !== wanted && `${what} is a ${kind}, but the year ${date.getUTCFullYear()} needs a ${wanted}`,
    !form.test(text) && `${what} (${text}) lacks seconds, has fractions of seconds, or is not in UTC (Z)`,
  );
}

/** Whether `one` is later than `other`. False if either is not a time. */
export const isAfter = (one: TimeField | undefined, other: TimeField | undefined): boolean =>
  one?.date !== undefined && other?.date !== undefined && one.date > other.date;

// The following functions read the fields of a certificate or revocation list for the rules.

/** Whether a certificate is a CA. If basicConstraints is missing or malformed, the key usage keyCertSign decides. */
export const isAuthority = (subject: ExtensionHolder): boolean =>
  tryParseDer(() => basicConstraints(subject)?.isAuthority) ??
  tryParseDer(() => keyUsages(subject)?.includes('keyCertSign')) ??
  false;

export const hasExtension = (subject: ExtensionHolder, name: ExtensionName): boolean =>
  findExtension(subject, name) !== undefined;
export const isCritical = (subject: ExtensionHolder, name: ExtensionName): boolean =>
  findExtension(subject, name)?.critical === true;

/** Whether issuer and subject are the same name. */
export const isSelfIssued = ({ issuer, subject }: CertificateFields): boolean => issuer.equals(subject);

/** Whether a name is an empty sequence. */
export const isEmptyName = (name: Buffer): boolean => name.length === 2;

/** The signature fields that certificates and revocation lists share. */
export interface SignedObject extends SignedFields {
  readonly innerAlgorithm: AlgorithmField;
}

/** The parameters that each signature algorithm must have (NULL or none), and the specification that says so. */
const parameters: Readonly<Record<string, readonly [wanted: 'NULL' | 'none', source: string]>> = {
  '1.2.840.113549.1.1.11': ['NULL', 'RFC 4055 5'],
  '1.2.840.113549.1.1.12': ['NULL', 'RFC 4055 5'],
  '1.2.840.113549.1.1.13': ['NULL', 'RFC 4055 5'],
  '1.2.840.10045.4.3.2': ['none', 'RFC 5758 3.2'],
  '1.2.840.10045.4.3.3': ['none', 'RFC 5758 3.2'],
  '1.2.840.10045.4.3.4': ['none', 'RFC 5758 3.2'],
  '1.3.101.112': ['none', 'RFC 8410 3'],
  '2.16.840.1.101.3.4.3.18': ['none', 'RFC 9881 2'],
  '2.16.840.1.101.3.4.3.19': ['none', 'RFC 9881 2'],
};

/**
 * Builds the rules for the signature algorithm of a certificate or revocation list.
 * @param section - The section of RFC 5280 to cite for the two algorithm fields, such as `4.1.1.2` for certificates.
 * @param isExempt - Whether a weak signature is harmless because it is never verified, as on a self-signed certificate.
 */
export const signatureRules = <Subject extends SignedObject>(
  section: string,
  isExempt: (subject: Subject) => boolean = () => false,
): Rules<Subject> => ({
  'algorithms-equal': mustRule(
    `RFC 5280 ${section}`,
    ({ algorithm, innerAlgorithm }) =>
      !algorithm.whole.equals(innerAlgorithm.whole) &&
      `its signed part names the algorithm ${innerAlgorithm.oid}, but its signature ${algorithm.oid}`,
  ),
  'algorithm-parameters': mustRule(`RFC 5280 ${section}`, ({ innerAlgorithm }) => {
    const [wanted, source] = parameters[innerAlgorithm.oid] ?? [];
    if (wanted === undefined) return undefined;
    const [, given, ...more] = readChildren(
      readValue(innerAlgorithm.whole),
      derTags.sequence,
      'the signature algorithm',
    );
    const fine = wanted === 'none' ? given === undefined : given?.whole.toString('hex') === '0500';
    return !(fine && more.length === 0) && `the parameters of its signature algorithm are not ${wanted} (${source})`;
  }),
  // RFC 6151 (MD5) and RFC 9155 (MD5 and SHA-1) say which digests are weak.
  'signature-strong': mustRule('RFC 9155', (subject) => {
    const weak = weakSignatureAlgorithms[subject.innerAlgorithm.oid];
    return weak !== undefined && !isExempt(subject) && `it is signed with ${weak}, which can be forged`;
  }),
});
