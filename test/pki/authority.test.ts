import { copyFile, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { authorityState, createAuthority, openAuthority, type PkiError } from '#pki';
import { bench, freshFolder, now } from './setting.ts';

const create = (folder: string) =>
  createAuthority({ folder, commonName: 'Test CA', keyType: 'ecdsa-p256', days: 3650, now });

test('a CA is a private folder with a private key, a public certificate and a revocation list', async (t) => {
  const { folder, path } = await bench(t);
  t.deepEqual(await readdir(folder), ['pki']);
  const modes: Record<string, string> = {};
  for (const name of ['', ...(await readdir(path('pki')))]) {
    modes[name] = ((await stat(join(path('pki'), name))).mode & 0o777).toString(8);
  }
  t.deepEqual(modes, {
    '': '700',
    'ca.crl': '644',
    'ca.crl.der': '644',
    'ca.crt': '644',
    'ca.key': '600',
    'ledger.mdb': '600',
    'ledger.mdb-lock': '600',
  });
});

test('a CA that is opened again continues with its ledger', async (t) => {
  const { path, issue, authority } = await bench(t);
  const issued = await issue();
  const again = await openAuthority(path('pki'));
  t.deepEqual(again.ledger.find(issued.serial), authority.ledger.find(issued.serial));
  t.deepEqual(again.certificate, authority.certificate);
  const next = await again.issue({ profile: 'client', commonName: 'app', names: [], days: 1, keyType: 'ed25519', now });
  t.not(next.serial, issued.serial);
  t.deepEqual(
    [...(await openAuthority(path('pki'))).ledger.select({ now, order: 'subject' })].map(({ subject }) => subject),
    ['Test CA', 'app', 'm1'],
  );
});

test('two open instances of a CA lose no ledger entries', async (t) => {
  const { path, issue } = await bench(t);
  const other = await openAuthority(path('pki'));
  const request = { profile: 'client', names: [], days: 1, keyType: 'ecdsa-p256', now } as const;
  const both = Array.from({ length: 10 }, (_, n) => [
    issue({ commonName: `a${n}` }),
    other.issue({ ...request, commonName: `b${n}` }),
  ]);
  await Promise.all(both.flat());
  t.is((await openAuthority(path('pki'))).ledger.size, 21);
});

test('a missing or empty folder has no CA, and opening it returns a hint', async (t) => {
  const folder = await freshFolder(t);
  for (const path of [folder, join(folder, 'missing')]) {
    t.deepEqual(await authorityState(path), { state: 'absent' });
    const error = await t.throwsAsync<PkiError>(openAuthority(path), { code: 'authority-absent' });
    t.regex(error?.hint ?? '', /quorate init/);
  }
});

test('a CA can be created in an existing, empty folder, whatever its mode', async (t) => {
  const folder = join(await freshFolder(t), 'pki');
  await mkdir(folder, { mode: 0o755 });
  await create(folder);
  t.is((await stat(folder)).mode & 0o777, 0o700);
});

test('a CA never replaces another one', async (t) => {
  const { path } = await bench(t);
  const before = await readFile(path('pki/ca.key'), 'utf8');
  await t.throwsAsync(create(path('pki')), { code: 'authority-exists', message: /already contains the CA Test CA/ });
  t.is(await readFile(path('pki/ca.key'), 'utf8'), before);
});

test('a CA is not created among other files, and does not change them', async (t) => {
  const folder = await freshFolder(t);
  await writeFile(join(folder, 'notes.txt'), 'mine');
  await t.throwsAsync(create(folder), { code: 'file-exists', message: /the folder is not empty/ });
  t.deepEqual(await readdir(folder), ['notes.txt']);
});

test('if two processes create the same CA concurrently, one succeeds, and the CA is complete', async (t) => {
  const folder = join(await freshFolder(t), 'pki');
  const results = await Promise.allSettled([create(folder), create(folder), create(folder)]);
  t.is(results.filter(({ status }) => status === 'fulfilled').length, 1);
  t.is((await authorityState(folder)).state, 'whole');
  t.deepEqual(await readdir(join(folder, '..')), ['pki']);
});

test('a root with an invalid name and lifetime is refused with both reasons, and nothing is written', async (t) => {
  const folder = await freshFolder(t);
  const options = { folder: join(folder, 'pki'), commonName: 'a\nb', keyType: 'ecdsa-p256', days: 0, now } as const;
  await t.throwsAsync(createAuthority(options), { code: 'request-refused', message: /commonName: .*; days: / });
  t.deepEqual(await readdir(folder), []);
});

const broken = test.macro<[string, (pki: string) => Promise<unknown>, RegExp]>({
  title: (_, what) => `a CA with ${what} is refused with the reason, the path and a hint`,
  async exec(t, _, damage, message) {
    const { path } = await bench(t);
    await damage(path('pki'));
    const error = await t.throwsAsync<PkiError>(openAuthority(path('pki')), { code: 'authority-broken', message });
    t.true(error?.message.includes(path('pki')));
    t.regex(error?.hint ?? '', /restore .* from a backup/);
    t.deepEqual((await authorityState(path('pki'))).state, 'broken');
    const before = await readdir(path('pki'));
    await t.throwsAsync(create(path('pki')), { code: 'authority-broken' });
    t.deepEqual(await readdir(path('pki')), before);
  },
});

test(broken, 'no key', (pki) => rm(join(pki, 'ca.key')), /has ca\.crt and ledger\.mdb but no ca\.key/);
test(broken, 'no certificate', (pki) => rm(join(pki, 'ca.crt')), /has ca\.key and ledger\.mdb but no ca\.crt/);
test(broken, 'no ledger', (pki) => rm(join(pki, 'ledger.mdb')), /has ca\.crt and ca\.key but no ledger\.mdb/);
test(broken, 'an empty key', (pki) => writeFile(join(pki, 'ca.key'), ''), /ca\.key contains no readable private key/);
test(broken, 'an empty certificate', (pki) => writeFile(join(pki, 'ca.crt'), ''), /ca\.crt (contains no|is empty)/);
test(
  broken,
  'the key of another',
  async (pki) => {
    await create(join(pki, '..', 'other'));
    await copyFile(join(pki, '..', 'other', 'ca.key'), join(pki, 'ca.key'));
  },
  /ca\.key is not the key of ca\.crt/,
);
test(
  broken,
  "a member's certificate for its own",
  async (pki) => {
    const request = { profile: 'client', commonName: 'm1', names: [], days: 1, keyType: 'ecdsa-p256', now } as const;
    const issued = await (await openAuthority(pki)).issue(request);
    await writeFile(join(pki, 'ca.crt'), issued.certificatePem);
    await writeFile(join(pki, 'ca.key'), issued.keyPem);
  },
  /ca\.crt is not a CA certificate/,
);

for (const keyType of ['ecdsa-p256', 'ecdsa-p384', 'ed25519', 'rsa-2048'] as const)
  test(`a compromised ${keyType} key loses all its certificates, under any name`, async (t) => {
    const { authority } = await bench(t);
    const request = { profile: 'client', commonName: 'app', names: [], days: 1, keyType, now } as const;
    const { serial, keyPem } = await authority.issue(request);
    const renewed = await authority.issue({ ...request, keyPem });
    const renamed = await authority.issue({ ...request, keyPem, commonName: 'other' });
    await authority.issue(request);
    t.deepEqual(await authority.ledger.revoke([serial], 'superseded', now), [serial]);
    const revoked = await authority.ledger.revoke([serial], 'key-compromise', now);
    t.deepEqual(revoked.toSorted(), [renewed.serial, renamed.serial].toSorted());
  });
