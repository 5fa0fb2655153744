// The legacy encryption of PKCS #12 (RFC 7292 appendices B and C): 3DES, with a key that is derived from the password
// with SHA-1. Node provides the cipher and the hash, but not the key derivation.
import { createCipheriv, createHash, randomBytes } from 'node:crypto';

/** The same iteration count as `openssl pkcs12 -legacy` uses. */
export const legacyKdfIterations = 2048;

const blockOctets = 64;
const purposes = { key: 1, iv: 2 } as const;

interface LegacyEncrypted {
  readonly salt: Buffer;
  readonly encrypted: Buffer;
}

export function encryptLegacy(content: Uint8Array, password: string): LegacyEncrypted {
  const salt = randomBytes(8);
  const cipher = createCipheriv('des-ede3-cbc', ...keyAndIv(password, salt, legacyKdfIterations));
  return { salt, encrypted: Buffer.concat([cipher.update(content), cipher.final()]) };
}

function keyAndIv(password: string, salt: Buffer, iterations: number): [key: Buffer, iv: Buffer] {
  const encoded = Buffer.from(`${password}\0`, 'utf16le').swap16();
  return [
    derived(purposes.key, encoded, salt, iterations).subarray(0, 24),
    derived(purposes.iv, encoded, salt, iterations).subarray(0, 8),
  ];
}

/** Derives 40 octets, enough for a 3DES key. */
function derived(purpose: number, password: Buffer, salt: Buffer, iterations: number): Buffer {
  const first = [salt, password].map(filled);
  const once = hashed(purpose, Buffer.concat(first), iterations);
  const next = first.flatMap((part) => blocksOf(part).map((block) => sumOf(block, repeated(once, blockOctets))));
  return Buffer.concat([once, hashed(purpose, Buffer.concat(next), iterations)]);
}

function hashed(purpose: number, input: Buffer, iterations: number): Buffer {
  let hash = Buffer.concat([Buffer.alloc(blockOctets, purpose), input]);
  for (let round = 0; round < iterations; round += 1) hash = createHash('sha1').update(hash).digest();
  return hash;
}

const repeated = (bytes: Buffer, octets: number): Buffer => Buffer.alloc(octets, bytes);

const filled = (bytes: Buffer): Buffer => repeated(bytes, Math.ceil(bytes.length / blockOctets) * blockOctets);

const blocksOf = (bytes: Buffer): Buffer[] =>
  Array.from({ length: bytes.length / blockOctets }, (_, at) =>
    bytes.subarray(at * blockOctets, (at + 1) * blockOctets),
  );

/** Returns a + b + 1 for two big-endian integers, truncated to one block. */
function sumOf(a: Buffer, b: Buffer): Buffer {
  const [left, right] = [a, b].map((each) => BigInt(`0x${each.toString('hex')}`)) as [bigint, bigint];
  const sum = BigInt.asUintN(8 * blockOctets, left + right + 1n);
  return Buffer.from(sum.toString(16).padStart(2 * blockOctets, '0'), 'hex');
}
