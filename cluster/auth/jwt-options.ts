import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { ClusterError } from '../errors.ts';
import { fileProblem } from '../given-files.ts';
import type { Caller } from '../operations/action.ts';

/** The required key type, in Node's terms, and the curve for elliptic-curve keys. */
interface KeyRule {
  readonly type: 'rsa' | 'ec' | 'ed25519';
  readonly curve?: string;
}

const rsa: KeyRule = { type: 'rsa' };
const curve = (name: string): KeyRule => ({ type: 'ec', curve: name });

/**
 * The algorithms of RFC 7518 3.1, without "none". A number is the minimum length of a shared secret in bytes (RFC 7518
 * 3.2).
 */
export const signMethods = {
  RS256: rsa,
  RS384: rsa,
  RS512: rsa,
  PS256: rsa,
  PS384: rsa,
  PS512: rsa,
  ES256: curve('prime256v1'),
  ES384: curve('secp384r1'),
  ES512: curve('secp521r1'),
  EdDSA: { type: 'ed25519' },
  HS256: 32,
  HS384: 48,
  HS512: 64,
} as const satisfies Record<string, KeyRule | number>;

export type SignMethod = keyof typeof signMethods;

export const isSignMethod = (text: string): text is SignMethod => Object.hasOwn(signMethods, text);

/** The options after `--auth-token jwt,`. */
export interface JwtOptions {
  readonly method: SignMethod;
  readonly publicKeyFile: string | undefined;
  readonly privateKeyFile: string | undefined;
  readonly ttlMs: number;
}

/** JSON Web Tokens, implemented in `jwt`. */
export interface SignedTokenProvider {
  /** @throws {@link ClusterError} `token-verify-only` if there is no private key */
  sign(caller: Caller): Promise<string>;
  /** The token's user and auth revision. Undefined if the token is invalid or has expired. */
  caller(token: string): Promise<Caller | undefined>;
}

export interface JwtKeys {
  /** Undefined when tokens are only verified here and signed elsewhere. */
  readonly signing: KeyObject | Uint8Array | undefined;
  readonly verifying: KeyObject | Uint8Array;
}

const rsaBitsMin = 2048;

/**
 * Reads and checks the keys.
 * @throws {@link ClusterError} `flag-refused` that lists all problems
 */
export async function readJwtKeys({ method, publicKeyFile, privateKeyFile }: JwtOptions): Promise<JwtKeys> {
  const findings: string[] = [];
  // The files are read in turn, so that their problems are reported in a fixed order.
  const publicKey = await read('pub-key', publicKeyFile, findings);
  const privateKey = await read('priv-key', privateKeyFile, findings);
  const rule: KeyRule | number = signMethods[method];
  const keys =
    typeof rule === 'number'
      ? secretKeys(privateKey, rule, method, findings)
      : keyPair(publicKey, privateKey, rule, method, findings);
  if (keys !== undefined && findings.length === 0) return keys;
  throw new ClusterError('flag-refused', `--auth-token jwt: ${findings.join('; ')}`, { findings });
}

const maxKeyBytes = 1024 ** 2;

async function read(option: string, path: string | undefined, findings: string[]): Promise<Buffer | undefined> {
  if (path === undefined) return undefined;
  const problem = fileProblem(path, maxKeyBytes);
  if (problem !== undefined) {
    findings.push(`${option} ${path} cannot be read: ${problem}`);
    return undefined;
  }
  try {
    return await readFile(path);
  } catch (error) {
    findings.push(`${option} ${path} cannot be read (${(error as NodeJS.ErrnoException).code})`);
    return undefined;
  }
}

/** As in etcd, the whole content of the file is the secret. */
function secretKeys(
  secret: Buffer | undefined,
  bytesMin: number,
  method: SignMethod,
  findings: string[],
): JwtKeys | undefined {
  if (secret === undefined) return undefined;
  if (secret.length < bytesMin) {
    findings.push(`priv-key has ${secret.length} bytes; ${method} needs at least ${bytesMin}`);
  }
  return { signing: secret, verifying: secret };
}

function keyPair(
  publicPem: Buffer | undefined,
  privatePem: Buffer | undefined,
  rule: KeyRule,
  method: SignMethod,
  findings: string[],
): JwtKeys | undefined {
  const parse = (option: string, pem: Buffer | undefined, toKey: (pem: Buffer) => KeyObject) =>
    pem && parsed(option, () => toKey(pem), rule, method, findings);
  const signing = parse('priv-key', privatePem, createPrivateKey);
  const given = parse('pub-key', publicPem, createPublicKey);
  const derived = signing && createPublicKey(signing);
  if (given !== undefined && derived !== undefined && !given.equals(derived)) {
    findings.push('pub-key and priv-key do not belong together');
  }
  const verifying = derived ?? given;
  return verifying && { signing, verifying };
}

function parsed(
  option: string,
  toKey: () => KeyObject,
  rule: KeyRule,
  method: SignMethod,
  findings: string[],
): KeyObject | undefined {
  let key: KeyObject;
  try {
    key = toKey();
  } catch {
    findings.push(`${option} contains no PEM key`);
    return undefined;
  }
  const { namedCurve, modulusLength } = key.asymmetricKeyDetails ?? {};
  if (key.asymmetricKeyType !== rule.type || namedCurve !== rule.curve) {
    const kind = [key.asymmetricKeyType, namedCurve].filter(Boolean).join(' ');
    findings.push(`${option} is a key of type ${kind}; ${method} needs ${rule.curve ?? rule.type}`);
  } else if (modulusLength !== undefined && modulusLength < rsaBitsMin) {
    findings.push(`${option} has ${modulusLength} bits; ${method} needs at least ${rsaBitsMin}`);
  }
  return key;
}
