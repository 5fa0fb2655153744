/** All error codes of this module. */
export type PkiErrorCode =
  // Certificate requests
  | 'name-refused'
  | 'request-refused'
  | 'request-unreadable'
  | 'key-compromised'
  // The CA
  | 'authority-absent'
  | 'authority-exists'
  | 'authority-broken'
  | 'authority-waiting'
  | 'authority-refused'
  | 'ledger-damaged'
  | 'system-unsupported'
  | 'serial-reused'
  | 'passphrase-needed'
  | 'passphrase-wrong'
  | 'passphrase-refused'
  // Keys on PKCS#11 tokens
  | 'token-refused'
  | 'token-failed'
  // The content of input files
  | 'certificate-unreadable'
  | 'key-unreadable'
  | 'bundle-refused'
  | 'list-unreadable'
  | 'text-unreadable'
  // The file system
  | 'file-missing'
  | 'file-exists'
  | 'permission-denied'
  | 'disk-full'
  | 'read-only'
  | 'file-failed';

/** Structured details of an error, besides its hint and cause. */
export type ErrorDetails = Readonly<Record<string, unknown>> & {
  /** The next step for the user. */
  readonly hint?: string | undefined;
  readonly cause?: unknown;
};

/** The only error class of this module. */
export class PkiError extends Error {
  override readonly name = 'PkiError';
  readonly code: PkiErrorCode;
  readonly details: Readonly<Record<string, unknown>>;
  readonly hint: string | undefined;

  constructor(code: PkiErrorCode, message: string, { hint, cause, ...details }: ErrorDetails = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = details;
    this.hint = hint;
  }
}
