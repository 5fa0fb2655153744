import { randomBytes } from 'node:crypto';
import { pathExists, readTextIfPresent } from '#pki';
import type { Finding } from '../util/errors/finding.ts';

// Passwords are stored in clear only in the client kit.

// The default of etcd's --bcrypt-cost.
const bcryptCost = 10;
// bcrypt ignores further bytes.
const maxBytes = 72;

/** Why a password can't be used; undefined if it can. */
export function validatePassword(password: string): Finding | undefined {
  if (password === '') return { what: 'a password may not be empty' };
  const bytes = Buffer.byteLength(password);
  if (bytes > maxBytes) return { what: `the password has ${bytes} bytes, at most ${maxBytes} are allowed` };
  return /\p{Cc}/u.test(password) ? { what: 'a password may not contain control characters' } : undefined;
}

/** 24 characters, 144 bits. */
export const generatePassword = (): string => randomBytes(18).toString('base64url');

export async function readPassword(path: string): Promise<string | undefined> {
  // Check first, because most users have no password file, and creating an error for each is slow.
  if (!(await pathExists(path))) return undefined;
  return (await readTextIfPresent(path))?.replace(/\r?\n$/, '');
}

/** @param salt - At least 17 bytes, for a hash that has to be reproducible. By default, the salt is random. */
export async function hashPassword(password: string, salt?: Buffer): Promise<string> {
  const { hash } = await import('bcrypt');
  if (salt === undefined) return hash(password, bcryptCost);
  // bcrypt's alphabet has a dot where base64 has a plus.
  return hash(password, `$2b$${bcryptCost}$${salt.toString('base64').replaceAll('+', '.').slice(0, 22)}`);
}

export async function passwordMatches(password: string, hash: string): Promise<boolean> {
  if (hash === '') return false;
  const { compare } = await import('bcrypt');
  return compare(password, hash);
}
