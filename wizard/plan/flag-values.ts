// The values that etcd's flags accept, for the plan and for `doctor`.

import { cipherSuiteNames, isBoolean, isDuration } from '#cluster/settings';
import type { FlagType } from './etcd-flags.ts';

/** What the author of a template leaves to the reader: `<NODE_NAME>`, `YOUR_HOST`. Either group has the name. */
export const placeholderPattern = /(?<!<)<([A-Za-z][\w -]{0,60}\w)>|\b(YOUR[-_][A-Z0-9_-]+)/g;

export interface FlagUrl {
  readonly flag: string;
  readonly text: string;
  /** Empty if it has none. */
  readonly scheme: string;
  readonly host: string;
  readonly port: string;
  readonly path: string;
}

/** Splits a URL as it is written. `URL` would normalize it, or reject it for a template's variable. */
export function parseUrl(flag: string, text: string): FlagUrl {
  const [, scheme = '', address = '', path = ''] = /^(?:([^:/]*):\/\/)?([^/]*)(.*)$/s.exec(text) ?? [];
  const [, host = address, port = ''] = /^\[?(.*?)\]?:([^:\]]*)$/s.exec(address) ?? [];
  return { flag, text, scheme: scheme.toLowerCase(), host, port, path };
}

export const isValidUrl = ({ text, scheme, port, path }: FlagUrl): boolean =>
  /^unixs?:/.test(text) || (/^https?$/.test(scheme) && /^\d+$/.test(port) && path === '' && !/[\s"'${}]/.test(text));

const choices: Readonly<Record<string, readonly string[]>> = {
  'initial-cluster-state': ['new', 'existing'],
  'auto-compaction-mode': ['periodic', 'revision', ''],
  'tls-min-version': ['TLS1.2', 'TLS1.3', ''],
  'tls-max-version': ['TLS1.2', 'TLS1.3', ''],
  'log-level': ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal', ''],
  'discovery-fallback': ['exit', 'proxy'],
  proxy: ['off', 'on', 'readonly'],
};

/** The numbers that may have a sign: `IntVar` and `Int64Var` in etcd's `embed/config.go`. */
const signedFlags = /(^quota-backend-bytes|-batch-limit|-sampling-rate|^max-learners)$/;

/** Go also has insecure suites, which the included store lacks. */
const isCipherSuite = (name: string): boolean =>
  cipherSuiteNames.includes(name) || /^TLS_\w+_WITH_(RC4_128|3DES_EDE_CBC)_SHA$/.test(name);

/** Says what the value of a flag should be. Undefined if it is valid. */
export function describeExpectedValue(name: string, type: FlagType, text: string): string | undefined {
  const unless = (isValid: boolean, expected: string): string | undefined => (isValid ? undefined : expected);
  const words = choices[name];
  if (words !== undefined)
    return unless(
      words.includes(name === 'log-level' ? text.toLowerCase() : text),
      `one of ${words.filter(Boolean).join(', ')}`,
    );
  if (name === 'auto-compaction-retention')
    return unless(/^(\+?\d+)?$/.test(text) || isDuration(text), 'a number, or a duration such as 1h');
  if (name === 'cipher-suites')
    return unless(
      text === '' || text.split(',').every(isCipherSuite),
      "the names of Go's cipher suites, separated by commas",
    );
  switch (type) {
    case 'boolean':
      return unless(isBoolean(text), 'true or false');
    case 'number':
      return (
        unless(/^[-+]?(\d[\d_]*|0x[\da-f]+)$/i.test(text), 'a whole number without a unit') ??
        unless(/^\d/.test(text) || signedFlags.test(name), 'a whole number without a sign')
      );
    case 'duration':
      return unless(isDuration(text), 'a duration such as 5s');
    case 'urls':
      return unless(
        text === '' || text.split(',').every((url) => isValidUrl(parseUrl(name, url.trim()))),
        'URLs such as https://10.0.0.1:2379, separated by commas',
      );
    default:
      return undefined;
  }
}
