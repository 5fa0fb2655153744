import type { WrittenSequence } from '../written.ts';

/** Those that CI runs. */
export const quickSequences: readonly WrittenSequence[] = [
  {
    title: 'auth is enabled only once common names count, and can be disabled again',
    text: 'adopted 1 certificates=trusted: adopt; add app; bootstrap; require-certificates; bootstrap kill@12; undo',
  },
  {
    title: 'a revocation is reported until the copied CRL has it, and a name is reused only then',
    text: 'adopted 1 auth=certificate crl=own ca=issuing: adopt; add ann; revoke-cert ann compromised; renew ann; copy-crl; remove ann; add ann; copy-crl; add ann',
  },
  {
    title: 'a cluster with passwords and without client certificates gets kits with passwords',
    text: 'adopted 1 certificates=ignored auth=password key=missing client=http: adopt; add ann; ca-import; add ann; grant app; revoke-cert ann compromised; remove ann',
  },
];

/** Together with the quick ones, their clusters have every possible pair of choices. */
export const longSequences: readonly WrittenSequence[] = [
  {
    title: 'with separate CAs, only that of the clients is imported, and a member that is down is not verified',
    text: 'adopted 3 auth=certificate ca=separate: adopt; ca-import server; ca-import; down 0; add ann; revoke-cert existing',
  },
  {
    title: 'bootstrap warns an HTTP client, and a CRL that is always current confirms a revocation',
    text: 'adopted 1 client=http: adopt; add app; read-crl link; bootstrap; revoke-cert app',
  },
  {
    title: 'a bootstrap that is killed leaves auth off on an etcd that asks for no certificates',
    text: 'adopted 1 certificates=ignored crl=own ca=separate client=http: adopt; ca-import; add ann; bootstrap kill@14; revoke-cert ann; remove ann; add ann; read-crl',
  },
  {
    title: 'a user who was removed while auth was off has no access once it is on',
    text: 'adopted 1 certificates=ignored ca=issuing key=missing: adopt; bootstrap; require-certificates; revoke-cert existing; ca-import; add bob; remove bob; add bob; bootstrap; undo; read-crl; add bob; bootstrap',
  },
  {
    title: 'a leaked kit with a password stays reported when certificates begin to sign in',
    text: 'adopted 1 certificates=trusted auth=password crl=own ca=issuing key=missing client=http: adopt; grant app; revoke app; ca-import; add ann; revoke-cert ann compromised; renew ann; require-certificates; copy-crl; bootstrap',
  },
  {
    title: 'a revoked kit whose password stays is reported',
    text: 'adopted 1 certificates=trusted auth=password ca=separate key=missing: adopt; ca-import server; ca-import; add bob; revoke-cert bob; remove bob; add bob; require-certificates; read-crl; add bob',
  },
  {
    title: "the existing client's name is not reused while its certificate would sign in",
    text: 'adopted 1 auth=password crl=own: adopt; bootstrap; grant app; remove app; add app; copy-crl; add app; undo; bootstrap',
  },
  {
    title: 'an existing HTTP client is removed before the key of the CA arrives',
    text: 'adopted 1 auth=certificate key=missing client=http: adopt; add ann; revoke-cert existing; grant app; remove app; ca-import; add app; revoke-cert existing; read-crl',
  },
  {
    title: 'an existing client that was removed without the key of the CA does not come back',
    text: 'adopted 1 auth=certificate key=missing: adopt; remove app; ca-import; add app; read-crl link; add app',
  },
  {
    title: 'a suspended member is never verified, and no command waits for it for good',
    text: 'adopted 3 crl=own: adopt; add app; suspend 1; bootstrap; add ann password; grant ann; revoke ann; revoke-cert ann compromised; remove ann; copy-crl; add ann; resume; bootstrap; add ann',
  },
  {
    title: 'root signs in by password, with a certificate whose name is no user',
    text: 'adopted 1 auth=password key=missing: adopt; grant app; ca-import; add ann; remove ann',
  },
  {
    title: 'a bootstrap that is killed after it has enabled auth says how to undo it when it is repeated',
    text: 'adopted 1 certificates=ignored crl=own ca=separate key=missing: adopt; ca-import; require-certificates; add ann; bootstrap kill@26; undo',
  },
  {
    title: 'bootstrap names the clients of a separate CA that was not imported',
    text: 'adopted 1 ca=separate key=missing: adopt; bootstrap',
  },
  {
    title: 'a bootstrap that is killed and then refused leaves nothing behind',
    text: 'adopted 1 certificates=trusted: adopt; bootstrap kill@17; bootstrap kill@21; bootstrap kill@23',
  },
  {
    title: "the members' certificate is locked out only by name, and is not revoked with its user",
    text: 'adopted 1 certificates=trusted identity=member client=http: adopt; require-certificates; bootstrap; undo; add app; remove app; add app',
  },
  {
    title: "the members' certificate is kept while a member is down",
    text: 'adopted 3 auth=certificate crl=own ca=issuing identity=member: adopt; down 0; passwd app; remove app; copy-crl',
  },
  {
    title: "a client with the members' certificate gets a new password without the key of the CA",
    text: 'adopted 1 certificates=ignored auth=password key=missing identity=member: adopt; passwd app; remove app; ca-import; add app',
  },
  {
    title: "a host's revoked certificate is reported while it works with a password",
    text: 'adopted 1 certificates=trusted auth=password identity=host: adopt; passwd app; revoke-cert existing compromised; read-crl',
  },
  {
    title: "a password that is used with a host's certificate is replaced, also after a leak",
    text: 'adopted 1 auth=password crl=own ca=issuing identity=host: adopt; passwd app; revoke-cert app compromised; revoke-cert existing',
  },
  {
    title: 'a user who had only a password is removed and added again',
    text: 'adopted 1 certificates=ignored auth=password ca=separate key=missing identity=host: adopt; ca-import; remove app; add app; passwd app',
  },
];
