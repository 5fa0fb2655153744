import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  readdirSync,
  renameSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { Ledger, type LedgerEntry, openAuthority, type PkiError } from '#pki';
import { mountNamespace, withMountNamespace } from '../support/mounts.ts';
import { bench, freshFolder, now } from './setting.ts';

const script = fileURLToPath(new URL('issue-there.ts', import.meta.url));
const client = { profile: 'client', commonName: 'app', names: [], days: 1, keyType: 'ecdsa-p256', now } as const;
const all = (ledger: Ledger): LedgerEntry[] => [...ledger.select({ now, order: 'issue' })];

test('a certificate is in the ledger before it is written, with its user and time', async (t) => {
  const { folder, issue, authority } = await bench(t);
  const { serial, fingerprint, certificatePem } = await issue({ organization: 'Demo' });
  t.deepEqual(readdirSync(folder), ['pki']);
  t.deepEqual(authority.ledger.find(serial), {
    serial,
    profile: 'server',
    subject: 'm1',
    organization: 'Demo',
    names: ['localhost', '127.0.0.1', '::1', 'm1.example', '10.0.0.1'],
    by: execFileSync('id', ['-un'], { encoding: 'utf8' }).trim(),
    at: now.toISOString(),
    notBefore: '2030-06-15T11:55:00.000Z',
    notAfter: '2031-06-15T12:00:00.000Z',
    fingerprint,
  });
  t.is(authority.ledger.certificateOf(serial), certificatePem);
  t.is(authority.ledger.find(authority.certificate.serial)?.profile, 'root');
  t.is(authority.ledger.find('41'), undefined);
});

/** Every serial that a killed process had handed out. */
async function issueUntilKilled(pki: string, ms: number): Promise<string[]> {
  const child = spawn(process.execPath, [script, pki], { stdio: ['ignore', 'pipe', 'inherit'] });
  let said = '';
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    said += chunk;
  });
  const serials = (): string[] => said.match(/^[0-9a-f]{32}(?=\n)/gm) ?? [];
  while (serials().length < 2) await once(child.stdout, 'data');
  setTimeout(() => child.kill('SIGKILL'), ms);
  await once(child, 'close');
  return serials();
}

test('if processes that issue certificates concurrently are killed, no serial is used twice, and no returned certificate is missing', async (t) => {
  const { path, authority } = await bench(t);
  const handedOut: string[] = [];
  for (const ms of [1, 37, 120]) {
    const both = await Promise.all([issueUntilKilled(path('pki'), ms), issueUntilKilled(path('pki'), 2 * ms)]);
    handedOut.push(...both.flat());
    const { ledger } = await openAuthority(path('pki'));
    const recorded = new Set(all(ledger).map(({ serial }) => serial));
    for (const serial of handedOut) t.true(recorded.has(serial), serial);
    const reserved = ledger.reservations().map(({ serial }) => serial);
    t.deepEqual(
      reserved.filter((serial) => recorded.has(serial)),
      [],
    );
    const next = await authority.issue(client);
    t.false(reserved.includes(next.serial) || handedOut.includes(next.serial));
    handedOut.push(next.serial);
  }
  t.is(new Set(handedOut).size, handedOut.length);
  t.true(handedOut.length > 10, `${handedOut.length}`);
});

test('unused serials are released when the ledger is closed', async (t) => {
  const { path } = await bench(t);
  const authority = await openAuthority(path('pki'));
  await Promise.all(Array.from({ length: 5 }, () => authority.issue(client)));
  await Promise.all(Array.from({ length: 3 }, () => authority.issue(client)));
  await authority.close();
  const { ledger } = await openAuthority(path('pki'));
  t.deepEqual([ledger.reservations(), ledger.size], [[], 9]);
});

test('a serial is recorded once, and only if it was reserved', async (t) => {
  const { path, issue } = await bench(t);
  const { serial } = await issue();
  const ledger = await Ledger.open(path('pki'), { serial: () => serial });
  await t.throwsAsync(ledger.reserve(now), { code: 'serial-reused', message: /is already used/ });
  const entry = ledger.find(serial) as LedgerEntry;
  for (const again of [serial, '41']) {
    await t.throwsAsync(ledger.record({ ...entry, serial: again }, Buffer.alloc(0), now), { code: 'serial-reused' });
  }
  t.is(ledger.size, 2);
});

const damages: readonly (readonly [what: string, damage: (file: string) => void, said: RegExp])[] = [
  ['empty', (file) => truncateSync(file, 0), /it is truncated within its first pages/],
  ['cut off', (file) => truncateSync(file, 8192), /is damaged: /],
  [
    'words',
    (file) => writeFileSync(file, 'Dear administrator, '.repeat(1000)),
    /it is not an LMDB file of this version/,
  ],
  ['zeros', (file) => writeFileSync(file, Buffer.alloc(65_536)), /it is not an LMDB file of this version/],
];
for (const [what, damage, said] of damages) {
  test(`a ledger that is ${what} is refused, with a hint`, async (t) => {
    const { path, issue, authority } = await bench(t);
    await issue();
    await authority.close();
    damage(path('pki/ledger.mdb'));
    const error = await t.throwsAsync<PkiError>(openAuthority(path('pki')), { code: 'ledger-damaged', message: said });
    t.true(error?.message.includes(path('pki/ledger.mdb')));
    t.regex(error?.hint ?? '', /restore the ledger from a backup/);
  });
}

test('a ledger behind a symbolic link is used in its place, with its own lock', async (t) => {
  const { path, folder, authority } = await bench(t);
  await authority.close();
  renameSync(path('pki/ledger.mdb'), join(folder, 'elsewhere.mdb'));
  await rm(path('pki/ledger.mdb-lock'));
  symlinkSync(join(folder, 'elsewhere.mdb'), path('pki/ledger.mdb'));
  await (await openAuthority(path('pki'))).issue(client);
  t.true(existsSync(join(folder, 'elsewhere.mdb-lock')));
  t.false(existsSync(path('pki/ledger.mdb-lock')));
});

withMountNamespace().test(
  'on a full disk nothing is issued, with words, and all that was issued is there when there is room',
  async (t) => {
    const { path } = await bench(t);
    const place = await freshFolder(t);
    const steps = [
      'mount -t tmpfs -o size=4096k tmpfs "$0"; head -c 3696k /dev/zero >"$0/other"',
      'cp -r "$1" "$0/pki" && chmod 700 "$0/pki"',
      '"$2" "$3" "$0/pki" 300',
      'rm "$0/pki/ledger.mdb-lock"; head -c 1M /dev/zero >"$0/fill" 2>/dev/null; "$2" "$3" "$0/pki" 1',
      'rm "$0/other"; "$2" "$3" "$0/pki" 1; cp "$0/pki/ledger.mdb" "$1/../grown.mdb"',
    ];
    const words = ['--', ...mountNamespace, 'sh', '-c', steps.join('\n'), place, path('pki'), process.execPath, script];
    const { stdout, stderr } = spawnSync('unshare', words.slice(1), { encoding: 'utf8' });
    const lines = stdout.trimEnd().split('\n');
    const serials = lines.filter((line) => /^[0-9a-f]{32}$/.test(line));
    const refusals = lines.filter((line) => !serials.includes(line));
    t.is(refusals.length, 2, `${stdout}${stderr}`);
    for (const line of refusals)
      t.regex(line, /^disk-full: cannot \w+ .*ledger\.mdb.*: no space left on the device \(free some space/);
    t.true(serials.length > 20, `${serials.length}`);
    for (const name of ['ca.crt', 'ca.key']) copyFileSync(path(`pki/${name}`), join(place, name));
    copyFileSync(path('grown.mdb'), join(place, 'ledger.mdb'));
    const { ledger } = await openAuthority(place);
    for (const serial of serials) t.truthy(ledger.find(serial), serial);
    t.is(ledger.size, serials.length + 1);
  },
);

test('only the owner can access the ledger and its lock', async (t) => {
  const { path } = await bench(t);
  for (const name of ['ledger.mdb', 'ledger.mdb-lock']) t.is(statSync(path(`pki/${name}`)).mode & 0o777, 0o600);
});
