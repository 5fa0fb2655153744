// Private keys on PKCS#11 tokens. The token signs; the key never leaves it.
import { createHash, createPublicKey, type KeyObject } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { derTags, expectTag, readValue } from '../x509/der.ts';
import { type KeyType, keyTypeOf } from '../x509/keys.ts';
import {
  type Cryptoki,
  type Handle,
  loadModule,
  pkcs11Constants,
  pkcs11ErrorCode,
  type TokenInfo,
} from './cryptoki.ts';
import { parseTokenUri, type TokenUri } from './uri.ts';

const { attribute, object, keyType: keyTypes, mechanism, session: sessionFlags, result } = pkcs11Constants;

/** What is needed to open a key on a token. */
export interface TokenLogin {
  readonly uri: string;
  readonly pin?: string | undefined;
  /** If there is no key, create one of this type. */
  readonly create?: KeyType;
}

/** The names of the supported curves, by their CKA_EC_PARAMS attribute (DER, in hexadecimal). */
const curves: Readonly<Record<string, string>> = { '06082a8648ce3d030107': 'P-256', '06052b81040022': 'P-384' };
const curveOctets: Partial<Record<KeyType, string>> = {
  'ecdsa-p256': '06082a8648ce3d030107',
  'ecdsa-p384': '06052b81040022',
};
/** The longest signature: RSA with 4096 bits. */
const maxSignatureOctets = 512;

export class TokenKey {
  readonly uri: string;
  readonly publicKey: KeyObject;
  readonly #cryptoki: Cryptoki;
  readonly #session: Handle;
  readonly #key: Handle;
  /** Kept only if the key requires the PIN for each signature, as on smart cards. */
  readonly #pin: string | undefined;

  /**
   * Call `openTokenKey` instead of this constructor.
   * @internal
   */
  constructor(uri: string, publicKey: KeyObject, session: OpenSession, key: Handle, pin: string | undefined) {
    this.uri = uri;
    this.publicKey = publicKey;
    this.#cryptoki = session.cryptoki;
    this.#session = session.session;
    this.#key = key;
    this.#pin = pin;
  }

  /**
   * Signs on the token. An ECDSA signature is returned as r followed by s, and an RSA signature as PKCS #1 v1.5. The
   * call blocks the event loop, because a session creates only one signature at a time.
   * @throws {@link PkiError} `token-failed` if the token cannot sign.
   */
  sign(digest: string | null, octets: Uint8Array): Buffer {
    const isRsa = this.publicKey.asymmetricKeyType === 'rsa';
    const data = isRsa
      ? Buffer.from(octets)
      : createHash(digest ?? 'sha256')
          .update(octets)
          .digest();
    try {
      this.#cryptoki.C_SignInit(this.#session, { mechanism: isRsa ? mechanism.sha256Rsa : mechanism.ecdsa }, this.#key);
      if (this.#pin !== undefined) this.#cryptoki.C_Login(this.#session, pkcs11Constants.contextSpecific, this.#pin);
      return Buffer.from(this.#cryptoki.C_Sign(this.#session, data, Buffer.alloc(maxSignatureOctets)));
    } catch (cause) {
      const what = cause instanceof Error ? cause.message : String(cause);
      throw failed(
        `${this.uri} could not sign: ${what}`,
        'check that the token is connected, then repeat the command',
        cause,
      );
    }
  }

  close(): void {
    this.#cryptoki.C_CloseSession(this.#session);
  }
}

interface OpenSession {
  readonly cryptoki: Cryptoki;
  readonly session: Handle;
}

interface LoggedIn extends OpenSession {
  readonly uri: TokenUri;
  readonly where: string;
}

/**
 * Opens a session, logs in and calls `use`. The session is closed on an error; otherwise `use` takes ownership of it.
 */
async function withLogin<Result>(
  { uri: text, pin, create }: TokenLogin,
  use: (opened: LoggedIn) => Result,
): Promise<Result> {
  const uri = parseTokenUri(text);
  const where = `the token ${uri.token.label ?? uri.token.serialNumber ?? uri.text}`;
  if (pin === undefined) {
    const hint = 'enter it at a terminal, or use --ca-passphrase-fd N or QUORATE_CA_PASSPHRASE';
    const details = { where, secret: 'PIN' };
    throw new PkiError('passphrase-needed', `there is no PIN for ${where}`, { ...details, hint });
  }
  const cryptoki = await loadModule(uri.modulePath);
  const slot = findSlot(cryptoki, uri, where);
  const flags = sessionFlags.serial | (create === undefined ? 0 : sessionFlags.readWrite);
  const opened = { cryptoki, session: cryptoki.C_OpenSession(slot, flags), uri, where };
  try {
    signIn(opened, pin, where);
    return use(opened);
  } catch (error) {
    cryptoki.C_CloseSession(opened.session);
    if (error instanceof PkiError) throw error;
    throw failed(`${where}: ${error instanceof Error ? error.message : String(error)}`, undefined, error);
  }
}

/**
 * Logs in to the token and finds the key.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the PIN is missing or incorrect.
 * @throws {@link PkiError} `token-refused` if the URI is invalid.
 * @throws {@link PkiError} `token-failed` if the token or the key cannot be used.
 */
export function openTokenKey(login: TokenLogin): Promise<TokenKey> {
  const { uri: text, pin, create } = login;
  return withLogin(login, (opened) => {
    const { uri, where } = opened;
    const key = findKey(opened, uri, where) ?? (create === undefined ? undefined : generate(opened, uri, create));
    if (key === undefined)
      throw failed(`there is no private key ${nameOf(uri)} on ${where}`, 'pkcs11-tool -O lists its keys');
    return new TokenKey(
      text,
      publicKeyOf(opened, uri, where),
      opened,
      key,
      wantsPinAlways(opened, key) ? pin : undefined,
    );
  });
}

/**
 * Checks that a login to the token succeeds. The key need not exist yet.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the PIN is missing or incorrect.
 * @throws {@link PkiError} `token-refused` if the URI is invalid, or `token-failed` if the token cannot be used.
 */
export function checkTokenLogin(login: TokenLogin): Promise<void> {
  return withLogin(login, ({ cryptoki, session }) => cryptoki.C_CloseSession(session));
}

function wantsPinAlways({ cryptoki, session }: OpenSession, key: Handle): boolean {
  try {
    const [found] = cryptoki.C_GetAttributeValue(session, key, [{ type: attribute.alwaysAuthenticate }]);
    return found?.value[0] === 1;
  } catch {
    // Tokens before PKCS#11 2.20 do not know the attribute.
    return false;
  }
}

const failed = (what: string, hint?: string, cause?: unknown): PkiError =>
  new PkiError('token-failed', what, { ...(hint && { hint }), cause });

const nameOf = ({ object: label, id }: TokenUri): string => label ?? `with the id ${id?.toString('hex')}`;

function findSlot(cryptoki: Cryptoki, { token }: TokenUri, where: string): Handle {
  const fits = (info: TokenInfo): boolean =>
    Object.entries(token).every(([field, value]) => info[field as keyof TokenInfo].replace(/[ \0]+$/, '') === value);
  const found = cryptoki.C_GetSlotList(true).filter((slot) => fits(cryptoki.C_GetTokenInfo(slot)));
  const [slot, ...more] = found;
  if (slot === undefined) throw failed(`${where} is not connected`, 'pkcs11-tool -L lists connected tokens');
  if (more.length > 0) throw failed(`${found.length} tokens match ${where}`, 'add serial= to the URI');
  return slot;
}

function signIn({ cryptoki, session }: OpenSession, pin: string, where: string): void {
  try {
    cryptoki.C_Login(session, pkcs11Constants.user, pin);
  } catch (cause) {
    const code = pkcs11ErrorCode(cause);
    if (code === result.loggedIn) return;
    if (code === result.pinLocked)
      throw failed(`the PIN of ${where} is locked`, 'its security officer can set a new one', cause);
    if (code !== result.pinIncorrect && code !== result.pinInvalid && code !== result.pinLength) throw cause;
    const hint = 'some tokens lock themselves after several wrong PINs';
    throw new PkiError('passphrase-wrong', `incorrect PIN for ${where}`, { where, secret: 'PIN', hint, cause });
  }
}

function find({ cryptoki, session }: OpenSession, kind: number, { object: label, id }: TokenUri): Handle[] {
  cryptoki.C_FindObjectsInit(session, [
    { type: attribute.class, value: kind },
    ...(label === undefined ? [] : [{ type: attribute.label, value: Buffer.from(label) }]),
    ...(id === undefined ? [] : [{ type: attribute.id, value: id }]),
  ]);
  try {
    return cryptoki.C_FindObjects(session, 2);
  } finally {
    cryptoki.C_FindObjectsFinal(session);
  }
}

function findKey(opened: OpenSession, uri: TokenUri, where: string): Handle | undefined {
  const [key, another] = find(opened, object.privateKey, uri);
  if (another !== undefined)
    throw failed(`there are several private keys ${nameOf(uri)} on ${where}`, 'add id= to the URI');
  return key;
}

function publicKeyOf(opened: OpenSession, uri: TokenUri, where: string): KeyObject {
  const [found] = find(opened, object.publicKey, uri);
  if (found === undefined) throw failed(`there is no public key ${nameOf(uri)} on ${where}, only a private one`);
  const { cryptoki, session } = opened;
  const valuesOf = (...types: readonly number[]): Buffer[] =>
    cryptoki
      .C_GetAttributeValue(
        session,
        found,
        types.map((type) => ({ type })),
      )
      .map(({ value }) => value);
  const [kind] = valuesOf(attribute.keyType);
  if (kind?.[0] === keyTypes.rsa) {
    const [n = '', e = ''] = valuesOf(attribute.modulus, attribute.publicExponent).map(inBase64);
    return createPublicKey({ key: { kty: 'RSA', n, e }, format: 'jwk' });
  }
  const [parameters, point] = kind?.[0] === keyTypes.ec ? valuesOf(attribute.ecParameters, attribute.ecPoint) : [];
  const crv = curves[parameters?.toString('hex') ?? ''];
  if (crv === undefined || point === undefined)
    throw failed(`the key ${nameOf(uri)} on ${where} has an unsupported type`);
  const whole = expectTag(readValue(point), derTags.octetString, 'the point').content;
  const half = (whole.length - 1) / 2;
  const x = inBase64(whole.subarray(1, 1 + half));
  const y = inBase64(whole.subarray(1 + half));
  return createPublicKey({ key: { kty: 'EC', crv, x, y }, format: 'jwk' });
}

const inBase64 = (octets: Buffer): string => octets.toString('base64url');

/** Creates a key pair whose private key cannot leave the token, neither in plain text nor wrapped. */
function generate({ cryptoki, session }: OpenSession, { object: label, id }: TokenUri, type: KeyType): Handle {
  const named = [
    { type: attribute.token, value: true },
    ...(label === undefined ? [] : [{ type: attribute.label, value: Buffer.from(label) }]),
    ...(id === undefined ? [] : [{ type: attribute.id, value: id }]),
  ];
  const curve = curveOctets[type];
  const bits = /^rsa-(\d+)$/.exec(type)?.[1];
  if (curve === undefined && bits === undefined)
    throw failed(`keys of type ${type} cannot be created on a token`, 'use ecdsa or rsa');
  const shape =
    curve === undefined
      ? [
          { type: attribute.modulusBits, value: Number(bits) },
          { type: attribute.publicExponent, value: Buffer.from([1, 0, 1]) },
        ]
      : [{ type: attribute.ecParameters, value: Buffer.from(curve, 'hex') }];
  const kind = curve === undefined ? mechanism.generateRsa : mechanism.generateEc;
  const secret = [
    { type: attribute.private, value: true },
    { type: attribute.sensitive, value: true },
    { type: attribute.extractable, value: false },
    { type: attribute.sign, value: true },
  ];
  const verifies = { type: attribute.verify, value: true };
  return cryptoki.C_GenerateKeyPair(session, { mechanism: kind }, [...named, verifies, ...shape], [...named, ...secret])
    .privateKey;
}

/** A CA's key: in memory or on a token. */
export type AuthorityKey = KeyObject | TokenKey;

export const isOnToken = (key: unknown): key is TokenKey => key instanceof TokenKey;

/**
 * Returns the public key of a key on a token. A key in memory is returned as it is, since it includes its public key.
 */
export const authorityPublicKey = (key: AuthorityKey): KeyObject => (isOnToken(key) ? key.publicKey : key);

export const authorityKeyType = (key: AuthorityKey): KeyType | undefined => keyTypeOf(authorityPublicKey(key));
