import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import { refuseCompromisedKey } from '../../pki/ledger/compromised-keys.ts';
import { closeTables, openTables } from '../../pki/ledger/file.ts';
import { Ledger, ledgerFile } from '../../pki/ledger/ledger.ts';
import type { CrlOptions } from '../../pki/ledger/revocations.ts';
import { keyIdOf } from '../../pki/x509/keys.ts';
import { temporaryFolder } from '../support/folders.ts';

const day = (number: number): Date => new Date(Date.UTC(2030, 0, number));
/** Any certificate will do: the ledger only reads its key. */
const certificate = rootCertificates
  .slice(0, 10)
  .map((pem) => new X509Certificate(pem))
  .find(({ publicKey }) => publicKey.asymmetricKeyType === 'rsa') as X509Certificate;
const keyId = keyIdOf(certificate.publicKey);

/** With the first list of day 1, and the certificate 41, which expires on day 10. */
async function createLedger(t: ExecutionContext, der: Uint8Array = certificate.raw): Promise<string> {
  const folder = temporaryFolder(t);
  const at = day(1).toISOString();
  const dates = { at, notBefore: at, notAfter: day(10).toISOString() };
  const entry = { serial: '41', profile: 'client', subject: 'ann', names: [], fingerprint: '', ...dates };
  await Ledger.create(folder, { entries: [{ entry, der }], updates: { thisUpdate: day(1), nextUpdate: day(100) } });
  return folder;
}

async function openLedger(t: ExecutionContext, folder?: string): Promise<Ledger> {
  const ledger = await Ledger.open(folder ?? (await createLedger(t)));
  t.teardown(() => ledger.close());
  return ledger;
}

const beginList = (ledger: Ledger, on: number, options: Partial<CrlOptions> = {}) =>
  ledger.beginList({ now: day(on), authorityEnds: day(100), ...options });

for (const [when, previous, current, isListed] of [
  ['while it is valid', 2, 3, true],
  ['once more after it has expired, or if the clock is ahead', 2, 50, true],
  ['if the clock was ahead for the previous list', 50, 3, true],
  ['if the previous list is from its last moment', 10, 11, true],
  ['after a list that followed its expiry', 11, 12, false],
] as const)
  test(`a revoked certificate is ${isListed ? 'listed' : 'omitted'} ${when}`, async (t) => {
    const ledger = await openLedger(t);
    // The expiry of 42 is unknown, so it stays for ever.
    await ledger.revoke(['41', '42'], 'superseded', day(2));
    await beginList(ledger, previous);
    t.deepEqual(
      (await beginList(ledger, current)).revocations,
      (isListed ? ['41', '42'] : ['42']).map((serial) => ({ serial, revokedAt: day(2), reason: 'superseded' })),
    );
  });

test('a new CRL is needed until the latest one, with every revocation, is written', async (t) => {
  const ledger = await openLedger(t);
  t.deepEqual(await ledger.revoke(['41'], 'superseded', day(2)), ['41']);
  t.like(ledger.listState(), { number: 1, pending: true });
  const [overtaken, incomplete] = [await beginList(ledger, 2), await beginList(ledger, 2)];
  await ledger.endList(overtaken);
  t.true(ledger.listState().pending);
  t.deepEqual(await ledger.revoke(['41', '42'], 'unspecified', day(3)), ['42']);
  await ledger.endList(incomplete);
  t.true(ledger.listState().pending);
  await ledger.endList(await beginList(ledger, 3));
  await ledger.revoke(['41'], 'unspecified', day(4));
  t.like(ledger.listState(), { number: 4, pending: false });
  t.like(ledger.revocationOf('41'), { reason: 'superseded', at: day(2).toISOString() });
});

test("CRLs have rising numbers, keep the last chosen validity, and end by the CA's expiry", async (t) => {
  const ledger = await openLedger(t);
  for (const [on, options, number, ends] of [
    [2, {}, 2, 100],
    [3, { days: 7, after: 20 }, 21, 10],
    [4, { after: 5 }, 22, 11],
    [5, { days: 30 }, 23, 35],
    [90, {}, 24, 100],
  ] as const)
    t.like(await beginList(ledger, on, options), { number, updates: { thisUpdate: day(on), nextUpdate: day(ends) } });
});

test('a ledger from before CRLs were recorded continues with the second', async (t) => {
  const folder = await createLedger(t);
  const tables = await openTables(join(folder, ledgerFile), false);
  await tables.about.remove('list');
  await closeTables(tables);
  const ledger = await openLedger(t, folder);
  t.deepEqual(ledger.listState(), { number: 1, pending: false });
  await ledger.revoke(['41'], 'superseded', day(2));
  t.like(await beginList(ledger, 50), { number: 2, revocations: [{ serial: '41' }] });
});

for (const reasons of [['key-compromise'], ['superseded', 'key-compromise']] as const)
  test(`an open ledger notices a key that is revoked as ${reasons.join(', then ')}`, async (t) => {
    const ledger = await openLedger(t);
    for (const reason of reasons) {
      t.deepEqual([...ledger.compromisedKeys()], []);
      await ledger.revoke(['41'], reason, day(2));
    }
    t.deepEqual([...ledger.compromisedKeys()], [keyId]);
  });

const rsaEncryption = '2a864886f70d010101';
const withUnknownKey = Buffer.from(certificate.raw.toString('hex').replace(rsaEncryption, '2a864886f70d01017f'), 'hex');

for (const [what, der] of [
  ['no certificate', Buffer.alloc(0)],
  ['a key of an unknown type', withUnknownKey],
] as const)
  test(`a compromised serial with ${what} blocks no key`, async (t) => {
    const ledger = await openLedger(t, await createLedger(t, der));
    await ledger.revoke(['41', '42'], 'key-compromise', day(2));
    t.deepEqual([...ledger.compromisedKeys()], []);
  });

test('a compromised certificate that is unreadable is reported as damage', async (t) => {
  const ledger = await openLedger(t, await createLedger(t, certificate.raw.subarray(0, 100)));
  const damage = { code: 'ledger-damaged', message: /serial 41/ };
  await t.throwsAsync(ledger.revoke(['41'], 'key-compromise', day(2)), damage);
  await ledger.adoptRevocations(new Map([['41', { at: day(2).toISOString(), reason: 'key-compromise', by: 'ann' }]]));
  t.throws(() => ledger.compromisedKeys(), damage);
});

test('only a compromised key is refused, with the name of its owner', (t) => {
  const ids = new Set([keyId]);
  t.notThrows(() => refuseCompromisedKey(ids, generateKeyPairSync('ed25519').publicKey, 'bob'));
  const error = t.throws(() => refuseCompromisedKey(ids, certificate.publicKey, 'ann'));
  t.like(error, { code: 'key-compromised', details: { compromised: ['ann'] } });
});
