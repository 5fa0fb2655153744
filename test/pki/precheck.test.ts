import { createPrivateKey, X509Certificate } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import test, { type ExecutionContext } from 'ava';
import { type Certificate, type IssueRequest, isSignedBy, precheckKeyPairs, readExistingKeyPair } from '#pki';
import { derOfPem, ledgerEntry } from '../../pki/authority/authority.js';
import { certificateKeyType, keyPemMatches, parseCertificate, publicKeyOf } from '../../pki/x509/certificate.js';
import { ecKeyOfCertificate, ecKeyOfPrivatePem } from '../../pki/x509/ec-encoding.js';
import { toPem } from '../../pki/x509/pem.js';
import { bench, later, now } from './setting.js';

/** Parsed from DER, which is not cached. */
function edited({ pem }: Certificate, edit: (der: Buffer) => unknown): Certificate {
  const der = derOfPem(pem);
  edit(der);
  return parseCertificate(der, 'edited');
}

const withSerialPart = (leaf: Certificate, part: string): Certificate =>
  edited(leaf, (der) => der.write(part, der.indexOf(leaf.serial, 0, 'hex') + 4));

/** The signature of the first is always verified, so the tests change the second. */
async function twoKeyPairs(t: ExecutionContext) {
  const { authority, write } = await bench(t);
  const { ledger, certificate: ca } = authority;
  const first = await write('first');
  const second = await write('second');
  const precheck = (issuer = ca): Promise<void> => precheckKeyPairs([first, second], issuer, ledger);
  const passes = async (leaf: Certificate, issuer = ca): Promise<boolean> => {
    await writeFile(second.certificate, leaf.pem);
    await precheck(issuer);
    return isSignedBy(leaf, issuer);
  };
  const record = (leaf: Certificate, more = {}): Promise<void> =>
    ledger.adopt({ ...ledgerEntry('client', leaf), ...more }, derOfPem(leaf.pem), now);
  return {
    ca,
    first,
    second,
    leaf: parseCertificate(second.issued.certificatePem, 'second'),
    precheck,
    passes,
    record,
  };
}

test('the ledger vouches only for the exact bytes that it recorded at issuing', async (t) => {
  const { leaf, passes, record } = await twoKeyPairs(t);
  const withSerial = (end: string): Certificate => withSerialPart(leaf, end);
  t.true(await passes(leaf));
  t.false(await passes(edited(leaf, (der) => der.subarray(-8).reverse())));
  t.false(await passes(withSerial('unknown')));
  await record(withSerial('found'), { foundAt: 'found.crt' });
  t.false(await passes(withSerial('found')));
  await record(withSerial('recorded'));
  t.true(await passes(withSerial('recorded')), 'its signature is not verified');
});

test('the ledger vouches for no other CA, even with the same name and key identifier', async (t) => {
  const { ca, leaf, passes, record } = await twoKeyPairs(t);
  const other = await twoKeyPairs(t);
  t.false(await passes(leaf, other.ca));
  await record(other.leaf);
  t.false(await passes(other.leaf));
  const keyOf = (each: Certificate) => publicKeyOf(each)?.export({ type: 'spki', format: 'der' }) as Buffer;
  const withOtherKey = edited(ca, (der) => der.set(keyOf(other.ca), der.indexOf(keyOf(ca))));
  t.false(await passes(leaf, withOtherKey));
});

test('checks in advance hide neither unreadable files nor later changes', async (t) => {
  const { first, second, leaf, passes } = await twoKeyPairs(t);
  await writeFile(first.key, 'damaged');
  t.true(await passes(leaf));
  await t.throwsAsync(readExistingKeyPair(first), { code: 'key-unreadable' });
  await writeFile(second.key, first.issued.keyPem);
  t.is((await readExistingKeyPair(second)).key, 'differs');
});

for (const keyType of ['ecdsa-p384', 'ed25519'] as const)
  test(`recorded certificates for ${keyType} keys are described as by OpenSSL`, async (t) => {
    const { authority, write } = await bench(t, keyType);
    const client = { profile: 'client', names: [] } as const;
    const requests: Partial<IssueRequest>[] = [
      { ...client, commonName: 'ann', organization: 'Example' },
      { ...client, commonName: 'bob', days: 7, now: later(1) },
      { ...client, commonName: 'cy', organization: 'Müller, Inc.', keyType: 'ecdsa-p256' },
      { names: ['a.example'] },
      { names: ['b.example'] },
      { names: ['b.example'], commonName: 'm2' },
    ];
    const pairs = await Promise.all(requests.map((request, at) => write(`pair${at}`, request)));
    // Issuing has parsed them. With another serial they are new to this process, and only the ledger makes them pass.
    const leaves = pairs.map(({ issued }) => withSerialPart(parseCertificate(issued.certificatePem, 'issued'), 'new'));
    const samples = await Promise.all(requests.map((request, at) => write(`sample${at}`, request)));
    for (const [at, leaf] of leaves.entries()) {
      await authority.ledger.adopt(ledgerEntry('client', leaf), derOfPem(leaf.pem), now);
      await writeFile(pairs[at]?.certificate ?? '', leaf.pem);
    }

    await precheckKeyPairs([...samples, ...pairs], authority.certificate, authority.ledger);

    t.deepEqual(
      await Promise.all(pairs.map(readExistingKeyPair)),
      leaves.map((certificate) => ({ certificate, between: '', key: 'matches' })),
    );
    t.deepEqual(
      leaves.map(certificateKeyType),
      requests.map((request) => request.keyType ?? keyType),
    );
    t.true(leaves.every((leaf) => isSignedBy(leaf, authority.certificate)));
  });

test('a damaged certificate neither passes nor stops the checks in advance', async (t) => {
  const { ca, second, leaf, precheck } = await twoKeyPairs(t);
  for (let at = 0; at < derOfPem(leaf.pem).length; at += 3) {
    const der = derOfPem(leaf.pem);
    der.writeUInt8(der.readUInt8(at) ^ 0x10, at);
    const pem = toPem('CERTIFICATE', der);
    await writeFile(second.certificate, pem);
    await precheck();
    t.not(
      verdictOf(() => isSignedBy({ pem }, ca)),
      true,
      `octet ${at}`,
    );
  }
});

function verdictOf(matches: () => boolean): boolean | 'unreadable' {
  try {
    return matches();
  } catch {
    return 'unreadable';
  }
}

for (const keyType of ['ecdsa-p256', 'ecdsa-p384'] as const)
  test(`a key of type ${keyType} is judged as by OpenSSL, whichever character is changed`, async (t) => {
    const { certificatePem, keyPem } = await (await bench(t, keyType)).issue();
    const certificate = parseCertificate(certificatePem, 'issued');
    const x509 = new X509Certificate(certificate.pem);
    t.is(certificateKeyType(certificate), keyType);
    t.is(ecKeyOfPrivatePem(keyPem)?.type, keyType);
    t.deepEqual(ecKeyOfCertificate(x509.raw), ecKeyOfPrivatePem(keyPem));
    for (let at = 0; at < keyPem.length; at += 1) {
      const changed = `${keyPem.slice(0, at)}B${keyPem.slice(at + 1)}`;
      const expected = verdictOf(() => x509.checkPrivateKey(createPrivateKey(changed)));
      const found = verdictOf(() => keyPemMatches(changed, 'key', certificate));
      t.is(found, expected, `character ${at}`);
    }
  });
