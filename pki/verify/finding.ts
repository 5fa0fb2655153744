// The codes of findings, with their consequences.

/** Maps each finding code to its consequence, as explained to users. */
export const findingImpacts = {
  'certificate-missing': 'programs that use it do not start',
  'certificate-unreadable': 'programs that use it do not start',
  'key-missing': 'a certificate cannot be used without its key',
  'key-unreadable': 'programs that use it do not start; etcd cannot ask for a passphrase',
  'key-mismatch': 'programs that use this key and certificate do not start',
  'key-exposed': 'anyone who can read the key can impersonate its owner',
  'file-writable': 'others can replace the file',
  'authority-unreadable': 'a certificate cannot be checked without its CA',
  'authority-skipped': 'etcd starts without trusting that CA, and rejects its certificates',
  'wrong-authority':
    'clients and servers that trust this CA reject the certificate: "certificate signed by unknown authority"',
  'authority-expired': 'all certificates of an expired CA are rejected, and new connections fail',
  'chain-incomplete': 'clients and servers that only trust these CAs cannot verify it',
  'chain-order':
    'servers present the first certificate as their own, and in TLS 1.2 each must certify the one before it',
  'chain-surplus': 'it is sent in every handshake, but never used',
  'chain-too-long': 'clients and servers reject a chain in which a CA violates the constraints of its issuer',
  'outside-authority': 'the CA has name constraints, and certificates with other names are rejected',
  'outlives-authority': 'it becomes invalid when its CA expires',
  expired: 'new connections fail; open connections hide this until a restart',
  'not-yet-valid': 'the clock of this machine is wrong, or was wrong when the certificate was issued',
  'expires-soon': 'after that, new connections that use it fail',
  'weak-key': 'the key can be computed, or other programs do not support its type',
  'unsupported-by-go': 'etcd, etcdctl and Kubernetes use the TLS library of Go, which is stricter than OpenSSL',
  'weak-signature': 'such signatures can be forged, and current programs reject them',
  'wrong-usage': 'the other side rejects it for this purpose: "bad certificate"',
  'no-usages': 'it can be used for any purpose: a client could act as a server',
  'is-authority': 'anyone who has its key can issue certificates for any user',
  'wrong-name': 'the common name is the etcd user of a client',
  'same-subject':
    'OpenSSL takes it for self-signed: curl, Python, Node.js and Quorate reject it, while etcdctl accepts it',
  'authority-without-usage': 'strict clients, such as Python 3.13 and later, reject all of its certificates',
  'no-names': 'clients reject it, whatever its common name is',
  'names-missing': 'clients that connect to these names reject it: "certificate is valid for …, not …"',
  'names-surplus': 'a server with this certificate can impersonate these hosts',
  'name-forbidden': 'etcd accepts a client with this name as a member',
  revoked: 'members that read the revocation list reject it. A new certificate restores access',
  'not-in-ledger': "the CA's key was used elsewhere, or an older ledger was restored",
  'list-unreadable': 'etcd rejects all connections if it cannot read its revocation list',
  'list-forged': 'a revocation list that the CA did not sign proves nothing',
  'list-overdue': 'verifiers that follow RFC 5280 reject all certificates until there is a newer list',
  'list-stale': 'the member still accepts certificates that were revoked since',
  'trust-differs': 'members that trust different CAs reject each other',
  unreachable: 'its certificate cannot be checked',
  'no-tls': 'anyone on the network path can read and change all traffic',
  'old-protocol': 'versions before TLS 1.2 are broken (RFC 8996), and TLS 1.2 does not encrypt certificates',
  'nameless-let-in': 'anyone who can reach it can connect: only passwords protect the data, if auth is enabled',
  refused: 'no client can connect with this certificate',
  'served-differs': 'a renewed certificate is not in use yet, or another server answers',
  'clock-differs': 'certificates seem expired or not yet valid to one of the two machines',
  valid: '',
} as const;

export type FindingCode = keyof typeof findingImpacts;

export interface Finding {
  readonly code: FindingCode;
  readonly severity: 'error' | 'warning' | 'info';
  readonly message: string;
  /** The next step for the user. */
  readonly hint?: string;
  readonly path: string;
  /** Whole days until the certificate expires, negative once it has. Set only in findings about expiry. */
  readonly daysLeft?: number;
}

export const errorFinding = (path: string, code: FindingCode, message: string, hint: string): Finding => ({
  code,
  severity: 'error',
  message,
  hint,
  path,
});

export const warningFinding = (path: string, code: FindingCode, message: string, hint: string): Finding => ({
  ...errorFinding(path, code, message, hint),
  severity: 'warning',
});
