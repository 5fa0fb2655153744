// The CA certificates that companies issue. The products' profiles are imitated with openssl.

import type { CaProfile, Hierarchy } from './ca-hierarchy.ts';

export interface CaVariant extends Hierarchy {
  readonly name: string;
  /** The reason for which Quorate refuses it. Without one, etcdctl has to connect. */
  readonly refusal?: RegExp | undefined;
}

const pss = '-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest';
const ldapUrl = 'ldap:///CN=Corp%20Root%2CCN=CDP%2CDC=corp%2CDC=example?certificateRevocationList?base';
const policy = '1.3.6.1.4.1.32473.1';

const microsoft = {
  templateName: '1.3.6.1.4.1.311.20.2',
  caVersion: '1.3.6.1.4.1.311.21.1',
  previousHash: '1.3.6.1.4.1.311.21.2',
  template: '1.3.6.1.4.1.311.21.7',
  applicationPolicies: '1.3.6.1.4.1.311.21.10',
  userPrincipalName: '1.3.6.1.4.1.311.20.2.3',
} as const;

const locations = {
  crlDistributionPoints: 'URI:http://pki.corp.example/root.crl',
  authorityInfoAccess: 'caIssuers;URI:http://pki.corp.example/root.crt,OCSP;URI:http://pki.corp.example/ocsp',
};

/** Windows writes names as PrintableString where it can, and does not mark the key usage as critical. */
const windowsCa = (name: string, extensions: CaProfile['extensions'] = {}): CaProfile => ({
  key: 'rsa',
  subject: `/DC=example/DC=corp/CN=${name}`,
  stringMask: 'pkix',
  extensions: {
    keyUsage: 'digitalSignature,keyCertSign,cRLSign',
    [microsoft.caVersion]: 'ASN1:INTEGER:0',
    ...extensions,
  },
});

const windowsRoot = windowsCa('corp-ROOT-CA');
const windowsSubCa = (extensions: CaProfile['extensions'] = {}): CaProfile =>
  windowsCa('corp-ISSUING-CA', {
    [microsoft.templateName]: 'ASN1:BMPSTRING:SubCA',
    crlDistributionPoints: `URI:${ldapUrl},${locations.crlDistributionPoints}`,
    authorityInfoAccess: locations.authorityInfoAccess,
    ...extensions,
  });

const allowedHosts = 'permitted;DNS:corp.example,permitted;IP:127.0.0.0/255.0.0.0';
const upnConstraint = `permitted;otherName:${microsoft.userPrincipalName};UTF8:@corp.example`;

export const windowsVariant = {
  name: 'AD CS: a SubCA with RSA-PSS below a SHA-1 root',
  root: { ...windowsRoot, signing: '-sha1' },
  issuing: { ...windowsSubCa(), signing: pss },
} satisfies CaVariant;

export const qualifiedSubordination = {
  name: 'AD CS: qualified subordination with a UPN constraint',
  root: windowsRoot,
  issuing: windowsSubCa({ nameConstraints: `critical,${allowedHosts},${upnConstraint}` }),
  refusal: /critical name constraints of the type otherName/,
} satisfies CaVariant;

/** What each product issues by default. */
export const productVariants: readonly CaVariant[] = [
  windowsVariant,
  {
    name: 'EJBCA: the profile SUBCA in three tiers',
    root: { key: 'rsa', subject: '/CN=Corp Root CA/O=Corp/C=SE' },
    policy: { key: 'p384', extensions: { certificatePolicies: '2.5.29.32.0' } },
    issuing: {
      key: 'rsa',
      subject: '/CN=Corp Sub CA/O=Corp/C=SE',
      signing: '-sha384 -set_serial 0x7fedcba987654321fedcba987654321fedcba987',
      extensions: {
        keyUsage: 'critical,digitalSignature,keyCertSign,cRLSign',
        certificatePolicies: '@cps',
        ...locations,
      },
    },
  },
  {
    name: 'Vault: sign-intermediate with permitted domains',
    root: {
      key: 'rsa',
      subject: '/CN=corp.example',
      stringMask: 'pkix',
      extensions: { subjectAltName: 'DNS:corp.example' },
    },
    issuing: {
      key: 'rsa',
      subject: '/CN=etcd.corp.example',
      stringMask: 'pkix',
      extensions: {
        subjectAltName: 'DNS:etcd.corp.example',
        nameConstraints: 'critical,permitted;DNS:corp.example',
        ...locations,
      },
    },
  },
  {
    name: 'step-ca: the profile intermediate-ca',
    root: { stringMask: 'pkix', extensions: { basicConstraints: 'critical,CA:TRUE,pathlen:1' } },
    issuing: { stringMask: 'pkix', extensions: { basicConstraints: 'critical,CA:TRUE,pathlen:0' } },
  },
  {
    name: 'openssl: the section v3_ca',
    root: { key: 'rsa', extensions: { keyUsage: undefined } },
    issuing: {
      key: 'rsa',
      subject: '/C=AU/ST=Some-State/O=Internet Widgits Pty Ltd/CN=Sub CA/emailAddress=pki@corp.example',
      extensions: { keyUsage: undefined, authorityKeyIdentifier: 'keyid:always,issuer:always' },
    },
  },
];

/** The reasons for refusing an extension: in any case, or only if it is critical. */
interface Refusals {
  readonly always?: RegExp;
  readonly critical?: RegExp;
}

const unsupported = (name: string): Refusals => ({ critical: new RegExp(`unsupported critical extension: ${name}`) });
const ofType = (type: string): Refusals => ({ critical: new RegExp(`critical name constraints of the type ${type}`) });
const badConstraint: Refusals = { always: /malformed name constraint/ };
const lacksUsages: Refusals = { always: /extended key usage does not allow serverAuth and clientAuth/ };
const needsPolicy: Refusals = { always: /require a certificate policy/, ...unsupported('policyConstraints') };
const largeOid: Refusals = { always: /object identifier with a number above/ };

/** Each is tried in the issuing CA, critical and not. */
const extensions: readonly (readonly [type: string, value: string, refusals?: Refusals])[] = [
  ['basicConstraints', 'CA:TRUE,pathlen:0'],
  ['basicConstraints', 'CA:FALSE', { always: /is not a CA/ }],
  ['keyUsage', 'keyCertSign'],
  ['keyUsage', 'digitalSignature,nonRepudiation,keyCertSign,cRLSign'],
  ['keyUsage', 'digitalSignature,cRLSign', { always: /keyCertSign is missing/ }],
  ['extendedKeyUsage', 'serverAuth,clientAuth,OCSPSigning,msSmartcardLogin'],
  ['extendedKeyUsage', 'serverAuth,clientAuth,anyExtendedKeyUsage'],
  ['extendedKeyUsage', 'anyExtendedKeyUsage', lacksUsages],
  ['extendedKeyUsage', 'serverAuth', lacksUsages],
  ['extendedKeyUsage', 'clientAuth,emailProtection', lacksUsages],
  ['extendedKeyUsage', 'serverAuth,clientAuth,1.3.6.1.4.1.32473.4294967296', largeOid],
  ['nameConstraints', allowedHosts],
  ['nameConstraints', 'permitted;DNS:.corp.example'],
  ['nameConstraints', 'excluded;DNS:other.example,excluded;IP:::/::'],
  ['nameConstraints', 'permitted;email:corp.example,permitted;email:.corp.example,permitted;URI:.corp.example'],
  ['nameConstraints', 'permitted;email:@corp.example', badConstraint],
  ['nameConstraints', 'excluded;DNS:other.example.', badConstraint],
  ['nameConstraints', 'permitted;URI:10.0.0.1', badConstraint],
  ['nameConstraints', 'excluded;IP:10.0.0.0/255.0.255.0', badConstraint],
  ['nameConstraints', upnConstraint, ofType('otherName')],
  ['nameConstraints', 'permitted;RID:1.2.3.4', ofType('registeredID')],
  ['nameConstraints', 'permitted;dirName:corp', { always: /require a directory name/ }],
  ['nameConstraints', 'excluded;dirName:other', ofType('directoryName')],
  // Windows permits all names of a type with an empty one: here email, DNS and URI, then dirName, then IP.
  ['nameConstraints', 'DER:300ea00c300281003002820030028600'],
  ['nameConstraints', 'DER:3008a0063004a4023000', ofType('directoryName')],
  ['nameConstraints', 'DER:3006a00430028700', badConstraint],
  ['certificatePolicies', '2.5.29.32.0'],
  ['certificatePolicies', '@cps,1.3.6.1.4.1.311.21.8.16245382.12313948.10571683.3565079.1665071.100.1.400'],
  ['certificatePolicies', '2.25.329800735698586629295641978511506172918', largeOid],
  ['certificatePolicies', `${policy},${policy}`, { always: /the same policy twice/ }],
  ['policyConstraints', 'requireExplicitPolicy:0', needsPolicy],
  ['policyConstraints', 'requireExplicitPolicy:1', needsPolicy],
  ['policyConstraints', 'requireExplicitPolicy:3', unsupported('policyConstraints')],
  ['policyConstraints', 'inhibitPolicyMapping:0', unsupported('policyConstraints')],
  ['policyMappings', `${policy}:${policy}.1`, unsupported('policyMappings')],
  ['inhibitAnyPolicy', '0', unsupported('inhibitAnyPolicy')],
  [microsoft.templateName, 'ASN1:BMPSTRING:SubCA', unsupported(microsoft.templateName)],
  [microsoft.template, 'DER:301106092b0601040182371508020164020102', unsupported(microsoft.template)],
  [microsoft.caVersion, 'ASN1:INTEGER:65537', unsupported(microsoft.caVersion)],
  [microsoft.previousHash, `DER:0414${'ab'.repeat(20)}`, unsupported(microsoft.previousHash)],
  [microsoft.applicationPolicies, 'DER:300c300a06082b06010505070301', unsupported(microsoft.applicationPolicies)],
  ['authorityInfoAccess', locations.authorityInfoAccess, unsupported('authorityInfoAccess')],
  ['subjectInfoAccess', 'caRepository;URI:http://pki.corp.example/', unsupported('subjectInfoAccess')],
  ['crlDistributionPoints', `URI:${ldapUrl},URI:file://\\\\\\\\ca\\\\a b.crl`, unsupported('cRLDistributionPoints')],
  ['freshestCRL', 'URI:http://pki.corp.example/delta.crl', unsupported('freshestCRL')],
  ['subjectAltName', 'DNS:ca.corp.example,email:pki@corp.example,URI:spiffe://corp.example'],
  ['subjectAltName', 'dirName:corp', { critical: /critical subjectAltName without/ }],
  ['issuerAltName', 'URI:http://pki.corp.example/', unsupported('issuerAltName')],
  ['subjectKeyIdentifier', '0123456789abcdef', unsupported('subjectKeyIdentifier')],
  ['authorityKeyIdentifier', 'issuer:always', unsupported('authorityKeyIdentifier')],
  ['nsCertType', 'sslCA,emailCA', unsupported('2.16.840.1.113730.1.1')],
  ['1.3.6.1.4.1.32473.2', 'ASN1:UTF8String:unknown', unsupported('1.3.6.1.4.1.32473.2')],
  ['1.3.6.1.4.1.32473.4294967296', 'ASN1:NULL', largeOid],
];

const extensionVariants = extensions.flatMap(([type, value, { always, critical } = {}]): CaVariant[] => [
  { name: `${type}=${value}`, issuing: { extensions: { [type]: value } }, refusal: always },
  {
    name: `${type}=critical,${value}`,
    issuing: { extensions: { [type]: `critical,${value}` } },
    refusal: critical ?? always,
  },
]);

const has = (type: string, value: string | undefined): CaProfile => ({ extensions: { [type]: value } });
const noKeyIds: CaProfile = { extensions: { subjectKeyIdentifier: 'none', authorityKeyIdentifier: 'none' } };
const rsa: CaProfile = { key: 'rsa' };

const chainVariants: readonly CaVariant[] = [
  qualifiedSubordination,
  { name: 'no key identifiers', root: noKeyIds, issuing: noKeyIds },
  { name: 'no basic constraints', issuing: has('basicConstraints', undefined), refusal: /is not a CA/ },
  { name: 'a root without basic constraints', root: has('basicConstraints', undefined), refusal: /complete chain/ },
  { name: 'a root with pathlen:0', root: has('basicConstraints', 'CA:TRUE,pathlen:0'), refusal: /allows 0 CAs/ },
  { name: 'a root for servers', root: has('extendedKeyUsage', 'serverAuth'), refusal: lacksUsages.always },
  { name: 'a root for any usage', root: has('extendedKeyUsage', 'anyExtendedKeyUsage'), refusal: lacksUsages.always },
  { name: 'a root with name constraints', root: has('nameConstraints', `critical,${allowedHosts}`) },
  {
    name: 'a root with a critical UPN constraint',
    root: has('nameConstraints', `critical,${upnConstraint}`),
    refusal: ofType('otherName').critical,
  },
  {
    name: "a CA whose own host name is outside its root's constraints",
    root: has('nameConstraints', `critical,${allowedHosts}`),
    issuing: has('subjectAltName', 'DNS:vault.other.example'),
    refusal: /"vault.other.example" is not allowed/,
  },
  {
    name: "a CA whose emailAddress is outside its root's constraints",
    root: has('nameConstraints', 'critical,permitted;email:corp.example'),
    issuing: { subject: '/CN=Sub CA/emailAddress=pki@other.example' },
    refusal: /"pki@other.example" is not allowed/,
  },
  { name: 'a root that requires a policy', root: has('policyConstraints', 'requireExplicitPolicy:0') },
  {
    name: 'a policy CA that requires a policy',
    policy: { extensions: { certificatePolicies: policy, policyConstraints: 'requireExplicitPolicy:2' } },
    issuing: has('certificatePolicies', policy),
    refusal: needsPolicy.always,
  },
  {
    name: 'the same extension twice',
    root: rsa,
    issuing: {
      extensions: { '1.2.3.4': 'ASN1:NULL', '1.2.3.5': 'ASN1:NULL' },
      patch: ['\x2a\x03\x05', '\x2a\x03\x04'],
    },
    refusal: /the extension 1.2.3.4 twice/,
  },
];

const algorithmVariants: readonly CaVariant[] = [
  { name: 'an MD5 root', root: { key: 'rsa', signing: '-md5' } },
  { name: 'an ECDSA root with SHA-1', root: { signing: '-sha1' } },
  { name: 'a CA signed with SHA-1', root: rsa, issuing: { signing: '-sha1' }, refusal: /signed with SHA-1/ },
  { name: 'RSA with SHA-512', root: rsa, issuing: { signing: '-sha512' } },
  {
    name: 'RSA-PSS with SHA-384',
    root: { key: 'rsa', signing: `${pss} -sha384` },
    issuing: { signing: `${pss} -sha384` },
  },
  { name: 'an RSA-PSS root with SHA-1', root: { key: 'rsa', signing: `${pss} -sha1` } },
  {
    name: 'a root key for RSA-PSS only',
    root: { key: 'rsa-pss' },
    issuing: { signing: pss },
    refusal: /unsupported key/,
  },
  { name: 'a CA key for RSA-PSS only', issuing: { key: 'rsa-pss' }, refusal: /rsa-pss/i },
  { name: 'a root with 1024 bits', root: { key: 'rsa-1024' }, refusal: /weak or unsupported key/ },
  { name: 'P-384 below P-521', root: { key: 'p521' }, issuing: { key: 'p384', signing: '-sha512' } },
  { name: 'a CA with P-521', issuing: { key: 'p521' }, refusal: /521/ },
  { name: 'a Brainpool root', root: { key: 'brainpool' }, refusal: /unsupported key/ },
  { name: 'Ed25519', root: { key: 'ed25519' }, issuing: { key: 'ed25519' } },
  { name: 'the serial numbers 0 and 1', root: { signing: '-set_serial 0' }, issuing: { signing: '-set_serial 1' } },
];

const named = (subject: string, stringMask = 'utf8only'): Hierarchy => ({
  root: { subject: `${subject} Root`, stringMask },
  issuing: { subject, stringMask },
});

const nameVariants: readonly CaVariant[] = [
  { name: 'UTF8String', ...named('/C=DE/O=Müller & Söhne, "AG"/CN=#1 認証局') },
  { name: 'BMPString', ...named('/O=Müller/CN=Zertifizierungsstelle_1', 'MASK:0x800') },
  { name: 'TeletexString', ...named('/O=Müller/CN=corp_ca', 'nombstr') },
  {
    name: 'UniversalString',
    root: rsa,
    issuing: { subject: '/CN=Name', patch: ['\x0c\x04Name', '\x1c\x04\0\0\0N'] },
    refusal: /string type/,
  },
  { name: 'a multi-valued RDN', ...named('/O=Corp+OU=PKI/serialNumber=42+CN=Corp CA') },
  { name: 'repeated and rare attributes', ...named('/OU=a/OU=b/organizationIdentifier=VATDE-1/UID=7/CN=x/CN=Corp') },
  { name: 'no common name', ...named('/C=US/O=Corp/OU=Certification Authority') },
  { name: 'the same name as the root', root: { subject: '/CN=Corp' }, issuing: { subject: '/CN=Corp' } },
  {
    name: 'an ampersand in a PrintableString',
    root: rsa,
    issuing: { subject: '/CN=R-and-D', stringMask: 'pkix', patch: ['R-and-D', 'R  &  D'] },
  },
  {
    name: 'an underscore in a PrintableString',
    root: rsa,
    issuing: { subject: '/CN=corp-ca', stringMask: 'pkix', patch: ['corp-ca', 'corp_ca'] },
    refusal: /PrintableString/,
  },
  { name: 'a renewed root', renewedRoot: {} },
  {
    name: 'a root that was renewed with another string type',
    root: { stringMask: 'pkix' },
    renewedRoot: { stringMask: 'utf8only' },
    refusal: /encoded differently/,
  },
];

/** One property each. */
export const detailVariants: readonly CaVariant[] = [
  ...extensionVariants,
  ...chainVariants,
  ...algorithmVariants,
  ...nameVariants,
];
