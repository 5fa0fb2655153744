import { createHash, randomBytes, randomInt, scryptSync, timingSafeEqual } from 'node:crypto';

// The secrets of an invitation: the link's id, the code that is sent separately, and the ticket issued for a correct
// code.

/** The characters of a code, without those that look alike. There are 30^8 codes. */
const alphabet = 'ABCDEFGHJKMNPQRSTVWXYZ23456789';
const codeLength = 8;

/** Generates a code such as `K7QF-93MD`. */
export function generateInvitationCode(): string {
  const code = Array.from({ length: codeLength }, () => alphabet[randomInt(alphabet.length)]).join('');
  return `${code.slice(0, codeLength / 2)}-${code.slice(codeLength / 2)}`;
}

export const newId = (): string => randomBytes(12).toString('base64url');
export const newTicket = (): string => randomBytes(32).toString('base64url');

const digestOf = (ticket: string): string => createHash('sha256').update(ticket).digest('base64url');
/** Removes case and separators from a typed code, for comparison. */
export const normalizeCode = (code: string): string => code.toUpperCase().replace(/[^A-Z0-9]/g, '');

/**
 * The cost of scrypt: 4 MB and about 10 ms. An attacker who can read the store would need centuries to brute-force a
 * code.
 */
const cost = { N: 4096, r: 8, p: 1 };

/** Hashes synchronously, because each worker thread would retain scrypt's memory. */
const hashWith = (code: string, salt: string): string =>
  `${salt}:${scryptSync(normalizeCode(code), salt, 32, cost).toString('base64url')}`;

export const hashCode = (code: string): string => hashWith(code, randomBytes(12).toString('base64url'));
export const hashTicket = digestOf;

/** Derives the id of an access request from its ticket, so that a repeated request finds the first one. */
export const requestIdOf = (ticket: string): string => digestOf(`request ${ticket}`).slice(0, 16);

function same(one: string, other: string): boolean {
  const a = Buffer.from(one);
  const b = Buffer.from(other);
  return a.length === b.length && timingSafeEqual(a, b);
}

export const ticketMatches = (ticket: string, known: string | undefined): boolean =>
  known !== undefined && same(digestOf(ticket), known);

export const codeMatches = (code: string, known: string): boolean =>
  same(hashWith(code, known.split(':')[0] ?? ''), known);

/** Used when the invitation does not exist, so that the timing does not reveal it. */
export const dummyCodeHash = 'none:none';
