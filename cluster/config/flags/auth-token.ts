import { isSignMethod, type JwtOptions, signMethods } from '../../auth/jwt-options.ts';
import { ClusterError } from '../../errors.ts';
import { parseDuration, rejectFlagValue } from './texts.ts';

type AuthToken = { readonly kind: 'simple' } | ({ readonly kind: 'jwt' } & JwtOptions);

const optionNames = ['sign-method', 'pub-key', 'priv-key', 'ttl'] as const;
type OptionName = (typeof optionNames)[number];
type Options = Partial<Record<OptionName, string>>;

const minutesMs = 60_000;

/**
 * Parses `simple`, or `jwt,sign-method=…,pub-key=FILE,priv-key=FILE,ttl=DURATION` as etcd does.
 * @throws {@link ClusterError} `flag-refused` that lists all problems
 */
export function parseAuthToken(text: string): AuthToken {
  const [kind, ...written] = text.split(',');
  if (text === 'simple') return { kind: 'simple' };
  if (kind !== 'jwt') return rejectFlagValue(`"${text}" is neither simple nor jwt,…`);
  const findings: string[] = [];
  const options = jwtOptions(readOptions(written, findings), findings);
  if (findings.length > 0) return rejectFlagValue(findings.join('; '), `jwt,${optionNames.join('=…,')}=…`);
  return { kind, ...options };
}

function readOptions(written: readonly string[], findings: string[]): Options {
  const options: Options = {};
  for (const part of written) {
    const [name = '', value, more] = part.split('=');
    const known = optionNames.find((each) => each === name);
    if (value === undefined || value === '' || more !== undefined) findings.push(`"${part}" is not NAME=VALUE`);
    else if (known === undefined) findings.push(`unknown option ${name}`);
    else if (options[known] !== undefined) findings.push(`${name} is specified twice`);
    else options[known] = value;
  }
  return options;
}

function jwtOptions(options: Options, findings: string[]): JwtOptions {
  const { 'sign-method': method, 'pub-key': publicKeyFile, 'priv-key': privateKeyFile, ttl } = options;
  if (method === undefined) findings.push('sign-method is missing');
  else if (!isSignMethod(method)) {
    findings.push(`sign-method ${method} is not one of ${Object.keys(signMethods).join(', ')}`);
  } else if (privateKeyFile === undefined && method.startsWith('HS')) {
    findings.push(`${method} needs priv-key with the shared secret`);
  } else if (privateKeyFile === undefined && publicKeyFile === undefined) findings.push('priv-key is missing');
  return {
    method: method !== undefined && isSignMethod(method) ? method : 'RS256',
    publicKeyFile,
    privateKeyFile,
    ttlMs: ttl === undefined ? 5 * minutesMs : ttlMs(ttl, findings),
  };
}

function ttlMs(text: string, findings: string[]): number {
  try {
    const ms = parseDuration(text);
    if (ms < 1000) findings.push(`ttl ${text} is less than a second`);
    return ms;
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    findings.push(`ttl: ${error.message}`);
    return 0;
  }
}
