import { constants, type VerifyPublicKeyInput, verify, type X509Certificate } from 'node:crypto';
import { type CertificateId, replacedCaPrefix, replacedCaSerial, subjectNameDer } from './certificate-id.ts';
import {
  type DerValue,
  derItems,
  derObjectId,
  derSequence,
  derSerial,
  derTags,
  derTime,
  isTime,
  readDer,
} from './der.ts';

/** A certificate revocation list (RFC 5280 5) with a verified signature. */
interface Crl {
  /** The issuing CA's name in DER, as a latin1 string. */
  readonly issuer: string;
  readonly revoked: ReadonlySet<string>;
  /** When a newer list is due; undefined when the list does not say. */
  readonly nextUpdate: Date | undefined;
}

/**
 * Reads and verifies all revocation lists in a file: one in DER, or any number in PEM.
 * @param authorities - the CAs whose lists are accepted
 * @throws Error with a reason for the user
 */
export function readCrls(content: Buffer, authorities: readonly X509Certificate[]): readonly Crl[] {
  return dersOf(content).map((der) => readCrl(der, authorities));
}

function dersOf(content: Buffer): readonly Buffer[] {
  const text = content.toString('latin1');
  if (content[0] === derTags.sequence) return [content];
  const blocks = [...text.matchAll(/-----BEGIN X509 CRL-----([A-Za-z0-9+/=\s]*)-----END X509 CRL-----/g)];
  const begun = text.match(/-----BEGIN /g)?.length ?? 0;
  if (blocks.length === 0 || blocks.length < begun)
    throw new Error('it contains something other than complete revocation lists');
  return blocks.map(([, base64]) => Buffer.from(base64 ?? '', 'base64'));
}

function readCrl(der: Buffer, authorities: readonly X509Certificate[]): Crl {
  const [list, algorithm, signature] = derSequence(readDer(der));
  // The first byte of a bit string is the number of unused bits.
  if (list === undefined || signature?.tag !== derTags.bitString || signature.content[0] !== 0)
    throw new Error('it is not a revocation list');
  const fields = [...derSequence(list)];
  if (fields[0]?.tag === derTags.integer) fields.shift();
  const [inner, name, , ...rest] = fields;
  if (inner?.whole.equals(algorithm?.whole ?? Buffer.alloc(0)) !== true) throw new Error('it is not a revocation list');
  const issuer = name?.whole.toString('latin1') ?? '';
  assertSigned(list.whole, algorithm, signature.content.subarray(1), issuer, authorities);
  const nextUpdate = isTime(rest[0]) ? derTime(rest.shift()) : undefined;
  const entries = rest[0]?.tag === derTags.sequence ? derSequence(rest[0]) : [];
  assertUnderstood(rest.find(({ tag }) => tag === 0xa0));
  return { issuer, revoked: new Set(entries.map((entry) => derSerial(derSequence(entry)[0]))), nextUpdate };
}

function assertSigned(
  list: Buffer,
  algorithm: DerValue | undefined,
  signature: Buffer,
  issuer: string,
  authorities: readonly X509Certificate[],
): void {
  const named = authorities.filter((authority) => subjectNameDer(authority) === issuer);
  if (named.length === 0) throw new Error('it was issued by a CA that is not trusted here');
  const { hash, padding } = signatureMethod(algorithm);
  const isBy = (authority: X509Certificate): boolean => {
    const key: VerifyPublicKeyInput = { key: authority.publicKey.export({ type: 'spki', format: 'pem' }) };
    return verify(hash, list, padding === undefined ? key.key : { ...key, padding }, signature);
  };
  if (!named.some(isBy)) throw new Error('it was not signed by the CA that it names');
}

const hashes: Readonly<Record<string, string>> = {
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
};
/** Ed25519, Ed448, ML-DSA-65 and ML-DSA-87. */
const hashInKey = new Set(['1.3.101.112', '1.3.101.113', '2.16.840.1.101.3.4.3.18', '2.16.840.1.101.3.4.3.19']);
const rsaPss = '1.2.840.113549.1.1.10';

function signatureMethod(algorithm: DerValue | undefined): { readonly hash: string | null; readonly padding?: number } {
  const [id, parameters] = derSequence(algorithm);
  const method = derObjectId(id);
  if (hashInKey.has(method)) return { hash: null };
  if (method === rsaPss) return { hash: pssHash(parameters), padding: constants.RSA_PKCS1_PSS_PADDING };
  const hash = hashes[method];
  if (hash === undefined) throw new Error(`its signature algorithm is not accepted (${method})`);
  return { hash };
}

function pssHash(parameters: DerValue | undefined): string {
  const chosen = derSequence(parameters).find(({ tag }) => tag === 0xa0);
  const [id] = chosen === undefined ? [] : derSequence(derItems(chosen)[0]);
  const hash = id === undefined ? undefined : hashes[derObjectId(id)];
  if (hash === undefined) throw new Error('its signature algorithm is not accepted (RSA-PSS with SHA-1)');
  return hash;
}

const deltaCrl = '2.5.29.27';
const issuingPoint = '2.5.29.28';
const indirect = 0x84;

// Refuses lists that depend on other lists or contain other CAs' certificates, because they would be misinterpreted.
function assertUnderstood(extensions: DerValue | undefined): void {
  if (extensions === undefined) return;
  for (const extension of derSequence(derItems(extensions)[0])) {
    const [id, ...rest] = derSequence(extension);
    const name = derObjectId(id);
    const value = rest.at(-1);
    if (name === deltaCrl) throw new Error('it only contains changes to another list (a delta CRL)');
    if (name === issuingPoint) {
      const parts = value === undefined ? [] : derSequence(readDer(value.content));
      const isIndirect = parts.some(({ tag, content }) => tag === indirect && content[0] !== 0);
      if (isIndirect) throw new Error('it lists certificates of other CAs (an indirect CRL)');
    } else if (rest.length === 2) {
      throw new Error(`it has an unknown critical extension (${name})`);
    }
  }
}

/** Length in hex digits from which a serial number is assumed to be random, and therefore unique (16 octets). */
const uniqueLength = 32;

/** Revoked certificates by issuer and serial number, because two CAs may use the same serial numbers. */
export class CrlSet {
  readonly #revoked = new Map<string, ReadonlySet<string>>();
  readonly #replacedCas = new Set<string>();
  /** The earliest time at which one of the lists should have been replaced. */
  readonly nextUpdate: Date | undefined;

  constructor(crls: readonly Crl[]) {
    for (const { issuer, revoked } of crls) {
      this.#revoked.set(issuer, new Set([...(this.#revoked.get(issuer) ?? []), ...revoked]));
      for (const serial of revoked) if (serial.startsWith(replacedCaPrefix)) this.#replacedCas.add(serial);
    }
    const times = crls.flatMap(({ nextUpdate }) => nextUpdate?.getTime() ?? []);
    this.nextUpdate = times.length === 0 ? undefined : new Date(Math.min(...times));
  }

  get size(): number {
    return [...this.#revoked.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /**
   * The first revoked certificate in a chain. A revoked CA invalidates all certificates that it issued. As in etcd, a
   * CA's list also applies to certificates issued by its subordinate CAs, but only for serials long enough to be
   * unique.
   */
  revokedOf(chain: readonly CertificateId[]): CertificateId | undefined {
    const isListed = (issuer: string, serial: string): boolean => this.#revoked.get(issuer)?.has(serial) === true;
    const replaced =
      this.#replacedCas.size > 0 ? chain.find((each) => this.#replacedCas.has(replacedCaSerial(each))) : undefined;
    return (
      replaced ??
      chain.find(
        ({ issuer, serial }, at) =>
          isListed(issuer, serial) ||
          (serial.length >= uniqueLength && chain.slice(at + 1).some((above) => isListed(above.issuer, serial))),
      )
    );
  }
}
