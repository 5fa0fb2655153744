import { lstat, mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import {
  type FieldFinding,
  keyPairFindings,
  type LeafRequest,
  type PkiError,
  readExistingKeyPair,
  replaceKeyPair,
  writeKeyPair,
} from '#pki';
import { bench, freshFolder, later, memberNames, now } from './setting.ts';

const pathsIn = (folder: string) => ({ certificate: join(folder, 'm1', 'm1.crt'), key: join(folder, 'm1', 'm1.key') });
const wanted = { profile: 'server', commonName: 'm1', names: memberNames } as const;

/** A bench with a key pair in place. */
async function placed(t: ExecutionContext) {
  const setting = await bench(t);
  const paths = pathsIn(setting.folder);
  const issued = await setting.issue();
  await writeKeyPair(paths, issued);
  return { ...setting, paths, issued };
}

test('a key is private in a private folder, and its certificate is public', async (t) => {
  const { paths, issued } = await placed(t);
  t.is((await stat(dirname(paths.key))).mode & 0o777, 0o700);
  t.is((await stat(paths.key)).mode & 0o777, 0o600);
  t.is((await stat(paths.certificate)).mode & 0o777, 0o644);
  t.is(await readFile(paths.key, 'utf8'), issued.keyPem);
  t.is(await readFile(paths.certificate, 'utf8'), issued.chainPem);
  t.deepEqual(await readdir(dirname(paths.key)), ['m1.crt', 'm1.key']);
});

test('another key is never overwritten, and its certificate does not change', async (t) => {
  const { paths, issued, issue } = await placed(t);
  const error = await t.throwsAsync<PkiError>(writeKeyPair(paths, await issue()), { code: 'file-exists' });
  t.true(error?.message.includes(paths.key));
  t.is(await readFile(paths.key, 'utf8'), issued.keyPem);
  t.is(await readFile(paths.certificate, 'utf8'), issued.chainPem);
});

test('a certificate is renewed with the existing key', async (t) => {
  const { paths, issued, issue } = await placed(t);
  const renewed = await issue({ keyPem: issued.keyPem, now: later(300) });
  await writeKeyPair(paths, renewed);
  t.is(await readFile(paths.key, 'utf8'), issued.keyPem);
  t.is(await readFile(paths.certificate, 'utf8'), renewed.chainPem);
});

test('if many processes write a key to the same path, one succeeds, and key and certificate match', async (t) => {
  const { folder, issue } = await bench(t);
  const paths = pathsIn(folder);
  const issued = await Promise.all(Array.from({ length: 8 }, () => issue()));
  const results = await Promise.allSettled(issued.map((pair) => writeKeyPair(paths, pair)));
  t.is(results.filter(({ status }) => status === 'fulfilled').length, 1);
  t.is((await readExistingKeyPair(paths)).key, 'matches');
});

for (const kind of ['existing', 'missing'] as const) {
  test(`a key is not written through a symbolic link to a file that is ${kind}`, async (t) => {
    const { folder, issue } = await bench(t);
    const paths = pathsIn(folder);
    const target = join(folder, 'target');
    if (kind === 'existing') await writeFile(target, 'precious');
    await mkdir(dirname(paths.key));
    await symlink(target, paths.key);
    const code = kind === 'existing' ? 'key-unreadable' : 'file-missing';
    await t.throwsAsync(writeKeyPair(paths, await issue()), { code });
    t.true((await lstat(paths.key)).isSymbolicLink());
    t.deepEqual(await readdir(dirname(paths.key)), ['m1.key']);
    if (kind === 'existing') t.is(await readFile(target, 'utf8'), 'precious');
    else await t.throwsAsync(stat(target));
  });
}

test('a new key pair replaces symbolic links, and their targets do not change', async (t) => {
  const { folder, issue } = await bench(t);
  const paths = pathsIn(folder);
  await mkdir(dirname(paths.key));
  for (const [name, path] of Object.entries(paths)) {
    await writeFile(join(folder, name), 'precious');
    await symlink(join(folder, name), path);
  }
  await replaceKeyPair(paths, await issue());
  for (const [name, path] of Object.entries(paths)) {
    t.true((await lstat(path)).isFile());
    t.is(await readFile(join(folder, name), 'utf8'), 'precious');
  }
  t.is((await stat(paths.key)).mode & 0o777, 0o600);
});

test('a certificate replaces a symbolic link, and its target does not change', async (t) => {
  const { folder, issue } = await bench(t);
  const paths = pathsIn(folder);
  await writeFile(join(folder, 'target'), 'precious');
  await mkdir(dirname(paths.key));
  await symlink(join(folder, 'target'), paths.certificate);
  await writeKeyPair(paths, await issue());
  t.true((await lstat(paths.certificate)).isFile());
  t.is(await readFile(join(folder, 'target'), 'utf8'), 'precious');
});

test('missing, single, matching and different keys and certificates are distinguished', async (t) => {
  const { paths, issue, authority } = await placed(t);
  const whole = await readExistingKeyPair(paths);
  t.is(whole.key, 'matches');
  t.is(whole.certificate?.commonName, 'm1');
  await writeFile(paths.certificate, (await issue()).certificatePem);
  t.is((await readExistingKeyPair(paths)).key, 'differs');
  await rm(paths.certificate);
  t.deepEqual(await readExistingKeyPair(paths), { certificate: undefined, key: 'alone' });
  await rm(paths.key);
  t.deepEqual(await readExistingKeyPair(paths), { certificate: undefined, key: 'absent' });
  await writeFile(paths.certificate, authority.certificate.pem);
  const { certificate, key } = await readExistingKeyPair(paths);
  t.is(key, 'absent');
  t.is(certificate?.isAuthority, true);
});

test('an invalid certificate or key causes an error with its path', async (t) => {
  const { paths } = await placed(t);
  await writeFile(paths.key, 'garbage');
  await t.throwsAsync(readExistingKeyPair(paths), {
    code: 'key-unreadable',
    message: /m1\.key contains no readable private key/,
  });
  await writeFile(paths.certificate, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
  await t.throwsAsync(readExistingKeyPair(paths), {
    code: 'certificate-unreadable',
    message: /m1\.crt contains no readable certificate/,
  });
});

test('an issued key pair matches its request, whatever the order and spelling of the names', async (t) => {
  const { paths, authority } = await placed(t);
  const names = ['M1.example.', '0:0::1', ...memberNames.toReversed()];
  t.deepEqual(keyPairFindings(await readExistingKeyPair(paths), { ...wanted, names }, authority, now), []);
});

const mismatch = test.macro<[string, Partial<LeafRequest>, readonly FieldFinding[], Date?]>({
  title: (_, what) => `a pair is issued again for ${what}`,
  async exec(t, _, change, expected, at = now) {
    const { paths, authority } = await placed(t);
    t.deepEqual(keyPairFindings(await readExistingKeyPair(paths), { ...wanted, ...change }, authority, at), expected);
  },
});

test(mismatch, 'another common name', { commonName: 'm2' }, [{ field: 'commonName', reason: 'it is m1, not m2' }]);
test(mismatch, 'an organization', { organization: 'Demo' }, [
  { field: 'organization', reason: 'its organization is none, not Demo' },
]);
test(mismatch, 'a new name', { names: [...memberNames, '10.0.0.2'] }, [
  { field: 'names', reason: '10.0.0.2 is missing' },
]);
test(mismatch, 'a name less', { names: memberNames.slice(1) }, [{ field: 'names', reason: 'localhost is not wanted' }]);
test(mismatch, 'another use', { profile: 'client' }, [
  { field: 'usages', reason: 'a client certificate is for clientAuth' },
]);
test(
  mismatch,
  'its end',
  {},
  [{ field: 'validity', reason: 'it expired at 2031-06-15T12:00:00.000Z' }],
  new Date('2031-06-15T12:00:00Z'),
);
test(
  mismatch,
  'a beginning that has not come',
  {},
  [{ field: 'validity', reason: 'it is not valid before 2030-06-15T11:55:00.000Z' }],
  new Date('2030-06-15T11:54:59Z'),
);

test('a key pair is issued again if another CA of the same name signed it, or if a part is missing', async (t) => {
  const { paths } = await placed(t);
  const { authority } = await bench(t);
  const pair = await readExistingKeyPair(paths);
  t.deepEqual(keyPairFindings(pair, wanted, authority, now), [{ field: 'authority', reason: 'not signed by Test CA' }]);
  const nothing = await readExistingKeyPair(pathsIn(await freshFolder(t)));
  t.deepEqual(keyPairFindings(nothing, wanted, authority, now), [
    { field: 'key', reason: 'there is no key' },
    { field: 'certificate', reason: 'there is no certificate' },
  ]);
});

test('unusual common names and names of all kinds match again', async (t) => {
  const { folder, authority, issue } = await bench(t);
  const names = ['ops@example.com', 'spiffe://demo/a,b"c', 'https://m1.example/x?a=b,DNS:evil', 'm1.example'];
  for (const commonName of ['m1, CN=root', 'a+b=c', '"quoted" \\ #', '#0c04726f6f74', 'Zoë 株式会社 😀', 'a\\0Ab']) {
    const paths = pathsIn(join(folder, Buffer.from(commonName).toString('hex')));
    const request = { profile: 'client', commonName, organization: commonName, names } as const;
    await writeKeyPair(paths, await issue(request));
    t.deepEqual(keyPairFindings(await readExistingKeyPair(paths), request, authority, now), [], commonName);
  }
});
