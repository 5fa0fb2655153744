// The ledger's entry about a certificate, and its encoding.
import { PkiError } from '../errors.ts';
import type { RevocationReason } from '../x509/revocation-reasons.ts';

/** An issued certificate. */
export interface LedgerEntry {
  /** Lower-case hexadecimal. */
  readonly serial: string;
  /** `root`, the name of a built-in profile, or the name of a custom profile from the plan. */
  readonly profile: string;
  /** The common name; empty if there is none. */
  readonly subject: string;
  readonly organization?: string;
  readonly names: readonly string[];
  /** The OS user who issued it. Missing in old entries. */
  readonly by?: string;
  /** When it was issued. All times are ISO 8601 in UTC. */
  readonly at: string;
  readonly notBefore: string;
  readonly notAfter: string;
  /** SHA-256 of the DER form, lower-case hexadecimal. */
  readonly fingerprint: string;
  /**
   * Set if another tool issued the certificate: the file in which it was found. `by` and `at` then describe the import.
   */
  readonly foundAt?: string;
  readonly revocation?: RevocationEntry;
}

export interface RevocationEntry {
  readonly at: string;
  readonly reason: RevocationReason;
  readonly by: string;
}

/**
 * A serial that is reserved but has no recorded certificate. The process that reserved it was either killed or is still
 * running.
 */
export interface SerialReservation {
  readonly serial: string;
  readonly at: string;
  readonly by: string;
}

/** A certificate is `expired` if its validity has ended and it was not revoked. */
export const certificateStates = ['issued', 'expired', 'revoked'] as const;
export type CertificateState = (typeof certificateStates)[number];

export function stateOf({ revocation, notAfter }: LedgerEntry, now: Date): CertificateState {
  if (revocation !== undefined) return 'revoked';
  return Date.parse(notAfter) <= now.getTime() ? 'expired' : 'issued';
}

/**
 * Encodes an entry as a row: the length of its JSON (4 octets), the JSON, and the certificate in DER if it is known.
 */
export function encodeEntry({ serial: _, revocation: __, ...entry }: LedgerEntry, der: Uint8Array): Buffer {
  const text = Buffer.from(JSON.stringify(entry));
  const row = Buffer.allocUnsafe(4 + text.length + der.length);
  row.writeUInt32BE(text.length);
  text.copy(row, 4);
  row.set(der, 4 + text.length);
  return row;
}

/**
 * Decodes a row that `encodeEntry` wrote.
 * @throws {@link PkiError} `ledger-damaged` if the row is unreadable.
 */
export function decodeEntry(serial: string, row: Buffer, path: string): LedgerEntry {
  const entry = parseRow(row.length < 4 ? row : row.subarray(4, 4 + row.readUInt32BE()));
  if (entry === undefined) throw ledgerDamagedError(path, `its entry for serial ${serial} is unreadable`);
  return { serial, ...entry };
}

/** The certificate in a row, in DER. Empty if it is not known. */
export const certificateDerFromRow = (row: Buffer): Buffer =>
  row.length < 4 ? row : row.subarray(4 + row.readUInt32BE());

function parseRow(json: Buffer): Omit<LedgerEntry, 'serial'> | undefined {
  const value = parseJson(json.toString());
  return isEntry(value) ? value : undefined;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isEntry(value: unknown): value is Omit<LedgerEntry, 'serial'> {
  if (typeof value !== 'object' || value === null) return false;
  const { names, profile, subject, at, notBefore, notAfter, fingerprint } = value as Record<string, unknown>;
  const texts = [profile, subject, at, notBefore, notAfter, fingerprint];
  return Array.isArray(names) && texts.every((field) => typeof field === 'string');
}

export function ledgerDamagedError(path: string, what: string, cause?: unknown): PkiError {
  const hint = 'restore the ledger from a backup: without it, serials could be used twice';
  return new PkiError('ledger-damaged', `the ledger ${path} is damaged: ${what}`, { path, hint, cause });
}
