// Parses URIs of keys on tokens: `pkcs11:token=NAME;object=NAME?module-path=/path.so` (RFC 7512).
import { PkiError } from '../errors.ts';

/** Identifies a key on a token, and the PKCS#11 library that gives access to the token. */
export interface TokenUri {
  /** The URI as it was written. */
  readonly text: string;
  readonly modulePath: string;
  /** Attributes of the token. All of them must match. */
  readonly token: {
    readonly label?: string;
    readonly serialNumber?: string;
    readonly model?: string;
    readonly manufacturerID?: string;
  };
  readonly object?: string;
  readonly id?: Buffer;
}

export const isTokenUri = (text: string): boolean => text.startsWith('pkcs11:');

const tokenFields: Readonly<Record<string, keyof TokenUri['token']>> = {
  token: 'label',
  serial: 'serialNumber',
  model: 'model',
  manufacturer: 'manufacturerID',
};

/**
 * Parses a `pkcs11:` URI.
 * @throws {@link PkiError} `token-refused` if the URI does not identify a key. The message lists every reason.
 */
export function parseTokenUri(text: string): TokenUri {
  const reasons = tokenUriProblems(text);
  if (reasons.length > 0) {
    const hint = 'pkcs11:token=NAME;object=NAME?module-path=/usr/lib/softhsm/libsofthsm2.so';
    const what = `${JSON.stringify(text)} does not identify a key: ${reasons.join('; ')}`;
    throw new PkiError('token-refused', what, { hint });
  }
  const attributes = attributesOf(text);
  const textOf = (name: string): string | undefined => attributes?.get(name)?.toString();
  const token = Object.entries(tokenFields).map(([name, field]) => [field, textOf(name)] as const);
  const object = textOf('object');
  const id = attributes?.get('id');
  return {
    text,
    modulePath: textOf('module-path') ?? '',
    token: Object.fromEntries(token.filter(([, value]) => value !== undefined)),
    ...(object === undefined ? {} : { object }),
    ...(id === undefined ? {} : { id }),
  };
}

/** Returns every reason why a text does not identify a key on a token. */
export function tokenUriProblems(text: string): string[] {
  if (!isTokenUri(text)) return ['it does not begin with pkcs11:'];
  const attributes = attributesOf(text);
  if (attributes === undefined) return ['an attribute has no value or an invalid % encoding'];
  const names = [...attributes.keys()];
  const known = [...Object.keys(tokenFields), 'object', 'id', 'type', 'module-path'];
  const reasons = names
    .filter((name) => !known.includes(name))
    .map((name) =>
      name.startsWith('pin-') ? `${name}: the PIN must not be in the URI` : `the attribute ${name} is not supported`,
    );
  if (attributes.get('type') !== undefined && attributes.get('type')?.toString() !== 'private')
    reasons.push('its type is not private');
  if (!names.some((name) => name in tokenFields)) reasons.push('it does not name a token (token=NAME)');
  if (!attributes.has('object') && !attributes.has('id'))
    reasons.push('it does not name a key (object=NAME or id=%01)');
  const path = attributes.get('module-path')?.toString() ?? '';
  if (!path.startsWith('/')) reasons.push("it has no absolute module-path for the token's library");
  return reasons;
}

/**
 * Returns the decoded attributes of a URI by name, or undefined if one is malformed. The last of several values wins.
 */
function attributesOf(text: string): ReadonlyMap<string, Buffer> | undefined {
  const [path = '', query = ''] = text.slice('pkcs11:'.length).split('?');
  const pairs = [...path.split(';'), ...query.split('&')].filter((pair) => pair !== '').map((pair) => pair.split('='));
  const attributes = new Map<string, Buffer>();
  for (const [name = '', value, ...more] of pairs) {
    if (value === undefined || value === '' || more.length > 0 || /%(?![0-9a-f]{2})/i.test(value)) return undefined;
    const octets = value.replace(/%([0-9a-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
    const isPlain = !/[^\x20-\x7e]/.test(value);
    attributes.set(name, isPlain ? Buffer.from(octets, 'latin1') : Buffer.from(value));
  }
  return attributes;
}
