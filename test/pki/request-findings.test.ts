// The policy's decisions about a request, without signing it.

import { generateKeyPairSync } from 'node:crypto';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { type CustomProfile, createAuthority, type LeafRequest, parseSubtree, profileProblems } from '#pki';
import {
  computeValidity,
  constraintFindings,
  findPeerDomain,
  fitToConstraints,
  requestFindings,
  requireValidAuthority,
} from '../../pki/policy/policy.ts';
import { reservedMemberNames } from '../../pki/x509/profiles.ts';
import { temporaryFolder } from '../support/folders.ts';
import { later, now } from './setting.ts';

const ca = { notBefore: now, notAfter: later(100) };
const usual: LeafRequest = { profile: 'client', commonName: 'ann', names: [], days: 30 };
const hosts = (length: number): string[] => Array.from({ length }, (_, at) => `m${at}.example`);

const batch: CustomProfile = {
  name: 'batch',
  extendedUsages: ['clientAuth'],
  nameKinds: [],
  namesRequired: false,
  commonName: 'required',
  daysDefault: 1,
  daysMax: 30,
};

/** The pattern matches the only finding, as `FIELD: REASON`. A request without a pattern is granted. */
const requests: Record<string, readonly [Partial<LeafRequest>, RegExp?]> = {
  'a common name of 64 characters': [{ commonName: '😀'.repeat(64) }],
  'a common name of 65 characters': [{ commonName: 'x'.repeat(65) }, /^commonName: it has 65 characters/],
  'no common name': [{ commonName: '' }, /^commonName: it is empty/],
  'a padded common name': [{ commonName: 'root ' }, /^commonName: .*white space/],
  'a common name with a combining accent': [{ commonName: 'zoe\u0308' }, /^commonName: .*NFC/],
  "a proxy's common name": [{ profile: 'proxy-client', names: hosts(1) }, /^commonName: .* has no common name/],
  'a proxy without a common name': [{ profile: 'proxy-client', commonName: '', names: hosts(1) }],
  "a control character in the profile's organization": [
    { profile: { ...batch, organization: 'a\0' } },
    /^organization: .*control/,
  ],
  'an invalid profile': [{ profile: { ...batch, name: 'peer' } }, /^profile: peer is built in/],
  '100 names': [{ names: hosts(100) }],
  '101 names': [{ names: hosts(101) }, /^names: there are 101/],
  'a server without names': [{ profile: 'server' }, /^names: .*clients connect to/],
  'a URI for a server': [{ profile: 'server', names: ['https://m1'] }, /^names: .*no uri names/],
  'an invalid name': [{ names: ['a..b'] }, /^names: "a..b": .*empty label/],
  'the peer name for a peer': [{ profile: 'peer', names: ['peer.quorate.internal'] }],
  'the peer name as a common name': [{ commonName: 'PEER.quorate.internal' }, /^commonName: .*identifies members/],
  'the peer name of a domain': [{ names: ['*.quorate.internal.corp.example'] }, /^names: .*identifies members/],
  'a name that only begins like the peer name': [{ names: ['peer.quorate.internals'] }],
  'one day': [{ days: 1 }],
  'no days': [{ days: 0 }, /^days: /],
  'a day and a half': [{ days: 1.5 }, /^days: /],
  "the profile's maximum of days": [{ profile: batch, days: 30 }],
  'a day more': [{ profile: batch, days: 31 }, /^days: .*1 to 30/],
};

for (const [title, [fields, expected]] of Object.entries(requests))
  test(`the policy ${expected ? 'rejects' : 'grants'} ${title}`, (t) => {
    const found = requestFindings({ ...usual, ...fields }, ca, now).map(({ field, reason }) => `${field}: ${reason}`);
    t.is(found.length, expected ? 1 : 0, found.join('\n'));
    if (expected) t.regex(found.join(), expected);
  });

test('the policy rejects a key of an unsupported type', (t) => {
  t.like(requestFindings(usual, ca, now, generateKeyPairSync('ed448').publicKey), [{ field: 'key' }]);
});

test('a CA issues from its first moment, and not at its last', (t) => {
  t.throws(() => requireValidAuthority(ca, 'ann', new Date(+now - 1)), { message: /CA: it is not valid before/ });
  t.notThrows(() => requireValidAuthority(ca, 'ann', now));
  t.throws(() => requireValidAuthority(ca, 'ann', ca.notAfter), { message: /CA: it expired/ });
});

test("a validity begins five minutes early, in whole seconds, and is cut to the CA's", (t) => {
  t.deepEqual(computeValidity(new Date(+now + 999), 200), {
    notBefore: new Date(+now - 300_000),
    notAfter: later(200),
  });
  t.deepEqual(computeValidity(now, 200, ca), ca);
});

const server = { extendedUsages: ['serverAuth'], namesRequired: true } as const;

const customProfiles: Record<string, readonly [Partial<CustomProfile>, RegExp?]> = {
  'for servers with DNS names': [{ ...server, nameKinds: ['dns'] }],
  'for servers with addresses': [{ ...server, nameKinds: ['ip'] }],
  'for servers with optional names': [{ ...server, nameKinds: ['dns'], namesRequired: false }, /clients to verify/],
  'with only an organization': [{ commonName: 'absent', organization: 'Acme' }],
  'with only names': [{ commonName: 'absent', namesRequired: true, nameKinds: ['uri'] }],
  'with no subject and optional names': [{ commonName: 'absent', nameKinds: ['uri'] }, /must require subject alt/],
  'that also signs code': [{ extendedUsages: ['clientAuth', 'codeSigning' as never] }, /unknown usage/],
  'with no days by default': [{ daysDefault: 0 }, /its days are not/],
};

for (const [title, [fields, expected]] of Object.entries(customProfiles))
  test(`a custom profile ${title} is ${expected ? 'invalid' : 'valid'}`, (t) => {
    t.regex(profileProblems({ ...batch, ...fields }).join(), expected ?? /^$/);
  });

test('the parent domains of the peer names are reserved for members', (t) => {
  const reserved = { kind: 'dns', value: 'quorate.internal' };
  t.deepEqual(reservedMemberNames(undefined), [reserved]);
  t.deepEqual(reservedMemberNames('corp.example'), [reserved, { ...reserved, value: 'quorate.internal.corp.example' }]);
});

async function constrainedCa(t: ExecutionContext) {
  const permitted = ['corp.example', '10.0.0.0/8', 'fd00::/8'].flatMap((text) => parseSubtree(text) ?? []);
  const folder = join(temporaryFolder(t), 'pki');
  const authority = await createAuthority({ folder, commonName: 'CA', keyType: 'ed25519', permitted });
  t.teardown(() => authority.close());
  return authority;
}

test('a request loses only the optional names that the CA forbids', async (t) => {
  const names = ['localhost', '10.0.0.1', 'm1.other.example'];
  const request = { commonName: 'm1', names, optionalNames: names.slice(0, 2) };
  t.like(fitToConstraints(request, await constrainedCa(t)), { commonName: 'm1', names: names.slice(1) });
});

test('a request gets its fallback common name only if the CA forbids the first', async (t) => {
  const authority = await constrainedCa(t);
  const fitted = (commonName: string): string =>
    fitToConstraints({ commonName, names: ['10.0.0.1'], fallbackCommonName: 'portal' }, authority).commonName;
  t.is(fitted('10.0.0.1'), 'portal');
  t.is(fitted('a.corp.example'), 'a.corp.example');
});

test("name constraints apply to the host of a URI, except for Quorate's own", async (t) => {
  const authority = await constrainedCa(t);
  const isAllowed = (name: string): boolean =>
    constraintFindings({ commonName: 'ann', names: [name] }, authority).length === 0;
  const allowed = ['quorate://host/m1', 'https://a.corp.example', 'https://[fd00::1]', 'ann@corp.example'];
  t.deepEqual([...allowed, 'https://[2001:db8::1]', 'ann@other.example'].filter(isAllowed), allowed);
});

test('pki.peerDomain is suggested only if the CA forbids the peer name', async (t) => {
  const authority = await constrainedCa(t);
  const hintFor = (...names: string[]) => constraintFindings({ commonName: 'm1', names }, authority)[0]?.hint ?? '';
  t.is(findPeerDomain(authority), 'corp.example');
  t.regex(hintFor('10.0.0.1', 'peer.quorate.internal'), /peerDomain to corp\.example/);
  t.regex(hintFor('other.example', 'peer.quorate.internal.corp.example'), /^use other names/);
});
