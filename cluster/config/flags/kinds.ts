import type { SecureVersion } from 'node:tls';
import type { Address } from '../../address.ts';
import { type CipherSuite, cipherSuite, cipherSuiteNames } from '../../tls/protocol.ts';
import {
  closestName,
  parseAddresses,
  parseBoolean,
  parseDuration,
  parseInteger,
  rejectFlagValue,
  splitList,
} from './texts.ts';

/** A flag: how its text is parsed, and its entry in `--help`. */
export interface Flag<Value> {
  readonly parse: (text: string) => Value;
  readonly fallback: Value;
  /** The default as written on the command line; empty when there is none. */
  readonly standard: string;
  /** The value's placeholder in `--help`; empty for booleans, which need no value. */
  readonly placeholder: string;
  readonly description: string;
  /** Marks a flag that is accepted only because existing unit files contain it. Setting it causes a warning. */
  readonly withoutEffect?: true;
}

/** @param standard - the default as written on the command line, which must be valid */
export const defineFlag = <Value>(
  parse: (text: string) => Value,
  standard: string,
  placeholder: string,
  description: string,
): Flag<Value> => ({ parse, fallback: parse(standard), standard, placeholder, description });

export const stringFlag = (standard: string, placeholder: string, description: string): Flag<string> =>
  defineFlag((value) => value, standard, placeholder, description);

export const fileFlag = (description: string): Flag<string> => stringFlag('', 'FILE', description);

export const booleanFlag = (fallback: boolean, description: string): Flag<boolean> =>
  defineFlag(parseBoolean, String(fallback), '', description);

/** The first value is the default. */
export const enumFlag = <const Words extends readonly [string, ...string[]]>(
  words: Words,
  description: string,
): Flag<Words[number]> => {
  const parse = (value: string) =>
    words.find((known) => known === value) ?? rejectFlagValue(`"${value}" is not one of ${words.join(', ')}`);
  return defineFlag(parse, words[0], words.join('|'), description);
};

/** An integer from `min` to `max`. */
export const integerFlag = (fallback: number, min: number, max: number, description: string): Flag<number> =>
  defineFlag((value) => parseInteger(value, min, max), String(fallback), 'N', description);

/** A duration in Go's syntax, in milliseconds. */
export const durationFlag = (standard: string, minMs: number, description: string): Flag<number> => {
  const parse = (value: string) => {
    const ms = parseDuration(value);
    return ms < minMs ? rejectFlagValue(`${value} is below ${minMs}ms`) : ms;
  };
  return defineFlag(parse, standard, 'DURATION', description);
};

export const urlsFlag = (standard: string, description: string): Flag<readonly Address[]> => ({
  parse: parseAddresses,
  fallback: standard === '' ? [] : parseAddresses(standard),
  standard,
  placeholder: 'URL,…',
  description,
});

export const listFlag = (standard: string, placeholder: string, description: string): Flag<readonly string[]> =>
  defineFlag(splitList, standard, placeholder, description);

/** A flag that etcd needs and this store does not. `why` follows "has no effect here: " in the warning. */
export const ignoredFlag = (standard: string, placeholder: string, why: string): Flag<string> =>
  markIgnored(stringFlag(standard, placeholder, why));

/** Parses the flag, so that invalid values are refused, but ignores it. */
export const markIgnored = <Value>(flag: Flag<Value>): Flag<Value> => ({ ...flag, withoutEffect: true });

/** A flag that is refused, because ignoring it would be worse than not starting. Only its default value is accepted. */
export const unsupportedFlag = (standard: string, placeholder: string, why: string, hint: string): Flag<string> => ({
  ...stringFlag(standard, placeholder, `refused: ${why}`),
  parse: (value) => (isDefaultValue(value, standard) ? standard : rejectFlagValue(why, hint)),
});

/** Whether two values of a flag are equivalent, such as `f` and `false`. */
export const isDefaultValue = (value: string, standard: string): boolean =>
  value === standard || (standard === 'false' && /^(0|f|F|FALSE|False)$/.test(value));

const versions: Readonly<Record<string, SecureVersion | undefined>> = {
  '': undefined,
  'TLS1.2': 'TLSv1.2',
  'TLS1.3': 'TLSv1.3',
};

const parseVersion = (value: string): SecureVersion | undefined =>
  Object.hasOwn(versions, value)
    ? versions[value]
    : rejectFlagValue(`unexpected TLS version "${value}" (must be one of: TLS1.2, TLS1.3)`);

export const tlsVersionFlag = (standard: string, description: string): Flag<SecureVersion | undefined> =>
  defineFlag(parseVersion, standard, 'TLS1.2|TLS1.3', description);

export const cipherSuitesFlag = (description: string): Flag<readonly CipherSuite[]> =>
  defineFlag((value) => splitList(value).map(parseSuite), '', 'SUITE,…', description);

function parseSuite(name: string): CipherSuite {
  const meant = closestName(name, cipherSuiteNames);
  const hint = meant === undefined ? `known suites: ${cipherSuiteNames.join(', ')}` : `did you mean ${meant}?`;
  return cipherSuite(name) ?? rejectFlagValue(`unexpected TLS cipher suite "${name}"`, hint);
}
