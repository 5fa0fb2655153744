import type { DoctorCode } from '../../../../wizard/doctor/finding.ts';
import { requires } from '../../../support/required-tools.ts';
import type { Variation } from './tutorials.ts';
import { compareWithPrograms } from './tutorials.ts';

const changed = (title: string, from: string | RegExp, to: string, cause: DoctorCode): Variation => ({
  title,
  change: [from, to],
  cause,
});
const followedBy = (title: string, step: string, cause: DoctorCode): Variation => ({ title, step, cause });

const byOtherCa = '$1 -CA other.pem -CAkey other-key.pem';
const withCrl = ['--client-cert-auth', '--client-cert-auth --client-crl-file crl.der'] as const;
const revokeClient = `: >index.txt; printf '[ca]\\ndefault_ca=a\\n[a]\\ndatabase=index.txt\\ndefault_md=sha256\\n' >ca.cnf
ca='openssl ca -config ca.cnf -cert ca.pem -keyfile ca-key.pem'
$ca -revoke client.pem; $ca -gencrl -crldays 30 | openssl crl -outform DER -out crl.der`;

const ofOpenssl: readonly Variation[] = [
  { title: 'no change' },
  { title: 'an endpoint without a scheme', change: ['--endpoints https://', '--endpoints '] },
  changed('no alternative names', /echo subjectAltName.*/, '', 'no-names'),
  changed('no extension file', '-extfile server.ext', '', 'no-names'),
  changed('an address as a DNS name', 'IP:127.0.0.1', 'DNS:127.0.0.1', 'names-missing'),
  changed('a server without serverAuth', 'serverAuth,clientAuth', 'clientAuth', 'wrong-usage'),
  changed('a client without clientAuth', '=clientAuth', '=serverAuth', 'wrong-usage'),
  changed('an expired server', 'server.pem -days 365', 'server.pem -days -1', 'expired'),
  changed('an expired client', 'client.pem -days 365', 'client.pem -days -1', 'expired'),
  changed('SHA-1', '-out server.pem', '-sha1 -out server.pem', 'weak-signature'),
  changed('an unsupported curve', 'P-256 -nodes -keyout server', 'secp256k1 -nodes -keyout server', 'weak-key'),
  changed('an encrypted key', '-nodes -keyout server', '-passout pass:secret -keyout server', 'key-unreadable'),
  changed('a certificate in DER', '-out server.pem', '-outform DER -out server.pem', 'certificate-unreadable'),
  changed('a server of another CA', /(server.csr) -CA \S+ -CAkey \S+/, byOtherCa, 'chain-incomplete'),
  changed('a client of another CA', /(client.csr) -CA \S+ -CAkey \S+/, byOtherCa, 'chain-incomplete'),
  changed('a CA that may not sign', '/CN=ca', '/CN=ca -addext keyUsage=digitalSignature', 'wrong-authority'),
  changed('a CA for servers only', '/CN=ca', '/CN=ca -addext extendedKeyUsage=serverAuth', 'wrong-usage'),
  changed(
    'a constrained CA',
    '/CN=ca',
    '/CN=ca -addext "nameConstraints=permitted;IP:10.0.0.0/255.0.0.0"',
    'outside-authority',
  ),
  changed(
    'an unknown critical extension',
    'echo subject',
    'echo 1.2.3.4=critical,DER:0500 >server.ext; echo subject',
    'wrong-usage',
  ),
  followedBy(
    'an expired CA',
    'openssl x509 -in ca.pem -signkey ca-key.pem -days -1 -out new; mv new ca.pem',
    'authority-expired',
  ),
  followedBy('a key that was generated again', 'cp other-key.pem server-key.pem', 'key-mismatch'),
  followedBy('the CA first in the chain', 'cat ca.pem server.pem >new; mv new server.pem', 'chain-order'),
  followedBy('a key that was not copied', 'rm server-key.pem', 'key-missing'),
  followedBy('a CA that was not copied', 'rm ca.pem', 'authority-unreadable'),
  followedBy('a data folder that is a file', 'touch data', 'settings-refused'),
  changed(
    'the request as the certificate',
    '--cert-file server.pem',
    '--cert-file server.csr',
    'certificate-unreadable',
  ),
  changed('no --key-file', '--key-file server-key.pem', '', 'settings-refused'),
  changed('no --trusted-ca-file', '--trusted-ca-file ca.pem', '', 'authority-missing'),
  changed('no advertised URL', /--advertise-client-urls \S+/, '', 'settings-refused'),
  changed('a boolean with a space', '--client-cert-auth', '--client-cert-auth true', 'settings-refused'),
  changed('a flag of etcd 3.3', '--trusted-ca-file', '--ca-file', 'flag-gone'),
  changed('a listener without TLS', 'https://0.0.0.0', 'http://0.0.0.0', 'plain-url'),
  changed('a listener on another address', 'https://0.0.0.0', 'https://127.0.0.2', 'client-rejected'),
  changed('a required client name', '--data-dir', '--client-cert-allowed-hostname app --data-dir', 'names-missing'),
  changed('a CRL that was not copied', ...withCrl, 'list-unreadable'),
  { title: 'a revoked client', change: withCrl, step: revokeClient, cause: 'revoked' },
  changed('a client at localhost', '--endpoints https://127.0.0.1', '--endpoints https://localhost', 'names-missing'),
  changed('a client without TLS', '--endpoints https', '--endpoints http', 'client-rejected'),
  changed('a client at the peer port', 'PORT --cacert', 'PEER --cacert', 'client-rejected'),
  changed('a client without --cacert', '--cacert ca.pem', '', 'client-rejected'),
  changed('a client with another --cacert', '--cacert ca.pem', '--cacert other.pem', 'chain-incomplete'),
  changed('a client without --key', '--key client-key.pem', '', 'client-rejected'),
  changed("a client with the server's key", '--key client-key.pem', '--key server-key.pem', 'key-mismatch'),
];

const ofCfssl: readonly Variation[] = [
  { title: 'no change' },
  changed('no -hostname', '-hostname 127.0.0.1', '', 'no-names'),
  changed('only localhost', '-hostname 127.0.0.1', '-hostname localhost', 'names-missing'),
  changed('the client profile for the server', '-profile server', '-profile client', 'wrong-usage'),
  changed('a web profile for the client', '-profile client', '-profile www', 'wrong-usage'),
  changed('the CA was generated again', /(.*-initca.*)[\s\S]*/, '$&\n$1', 'wrong-authority'),
];

for (const [tool, variations] of [
  ['openssl', ofOpenssl],
  ['cfssl', ofCfssl],
] as const)
  for (const variation of variations)
    requires('etcd', 'etcdctl', tool).serial(`${tool}: ${variation.title}`, (t) =>
      compareWithPrograms(t, { ...variation, tool }),
    );
