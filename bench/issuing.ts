import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Authority, createAuthority, type Issued, writeKeyPair } from '../pki/index.ts';
import { quorate } from './clusters.ts';
import { median, table } from './figures.ts';
import { run, say, secondsOf } from './processes.ts';
import type { Section } from './section.ts';

// Measures how fast client certificates with new P-256 keys are issued by quorate, the openssl command line and cfssl,
// and how long an apply takes with 1,000 users.

type Issuers = Readonly<Record<string, (count: number, folder: string) => Promise<void>>>;

const baseline = 'quorate: ledger and files, synced, 16 at once';

const usual = { profile: 'client', names: [], days: 365, keyType: 'ecdsa-p256' } as const;

/** Issues this many client certificates, `atOnce` at a time. */
export async function issueAll(
  authority: Authority,
  count: number,
  atOnce: number,
  use: (issued: Issued, n: number) => Promise<void> = async () => {},
): Promise<void> {
  const numbers = Array.from({ length: count }, (_, n) => n).values();
  const worker = async (): Promise<void> => {
    for (const n of numbers) await use(await authority.issue({ ...usual, commonName: `user${n}`, now: new Date() }), n);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
}

const ours = (authority: Authority): Issuers => ({
  'quorate: ledger, synced, one after the other': (count) => issueAll(authority, count, 1),
  'quorate: ledger, synced, 16 at once': (count) => issueAll(authority, count, 16),
  [baseline]: (count, folder) =>
    issueAll(authority, count, 16, (issued, n) =>
      writeKeyPair({ certificate: join(folder, `${n}.crt`), key: join(folder, `${n}.key`) }, issued),
    ),
});

/** As they are usually used: one process per certificate, with output files. */
const others: Issuers = {
  'openssl genpkey, req, x509': async (count, folder) => {
    const script = `openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $n.key &&
      openssl req -new -key $n.key -subj /CN=user$n -addext keyUsage=critical,digitalSignature -addext extendedKeyUsage=clientAuth -out $n.csr &&
      openssl x509 -req -in $n.csr -CA ../ca.crt -CAkey ../ca.key -copy_extensions copy -days 365 -out $n.crt 2>/dev/null`;
    await run('sh', ['-c', `for n in $(seq ${count}); do ${script} || exit 1; done`], { cwd: folder });
  },
  'cfssl gencert': async (count, folder) => {
    writeFileSync(join(folder, 'csr.json'), JSON.stringify({ CN: 'user', key: { algo: 'ecdsa', size: 256 } }));
    const script = 'cfssl gencert -ca ../ca.crt -ca-key ../ca.sec1 csr.json >$n.json 2>/dev/null';
    await run('sh', ['-c', `for n in $(seq ${count}); do ${script} || exit 1; done`], { cwd: folder });
  },
};

async function makeCa(folder: string): Promise<Authority> {
  const pki = join(folder, 'pki');
  const authority = await createAuthority({
    folder: pki,
    commonName: 'bench CA',
    keyType: 'ecdsa-p256',
    days: 3650,
    now: new Date(),
  });
  execFileSync('cp', [join(pki, 'ca.crt'), join(pki, 'ca.key'), folder]);
  // cfssl cannot read PKCS #8 keys of elliptic curves.
  const sec1 = ['ec', '-in', join(pki, 'ca.key'), '-out', join(folder, 'ca.sec1')];
  execFileSync('openssl', sec1, { stdio: 'ignore' });
  return authority;
}

/** Runs an apply for a new DIR with this many users, in a separate process. */
async function applyUsers(dir: string, count: number): Promise<number> {
  const users = Array.from({ length: count }, (_, n) => `    - { name: user${n}, roles: [root] }`).join('\n');
  mkdirSync(dir);
  const head = 'version: 1\ncluster: { name: bench }\nmembers: [{ name: m1, host: 127.0.0.1 }]\naccess:\n  users:\n';
  writeFileSync(join(dir, 'quorate.yaml'), `${head}${users}\n`);
  return secondsOf(() => run(process.execPath, [quorate, 'apply', '--dir', dir]));
}

/**
 * Measures the milliseconds per certificate, in alternating rounds. Also shows those of other tools as a multiple of
 * ours.
 */
export async function measureIssuing(folder: string, rounds: number): Promise<Section> {
  const issuers: Issuers = { ...ours(await makeCa(folder)), ...others };
  const taken: Record<string, number[]> = {};
  const applied: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    for (const [index, [name, issue]] of Object.entries(issuers).entries()) {
      const into = join(folder, `${round}-${index}`);
      mkdirSync(into);
      const count = name.startsWith('quorate') ? 200 : 50;
      const ms = ((await secondsOf(() => issue(count, into))) * 1000) / count;
      taken[name] = [...(taken[name] ?? []), ms];
      say(`${name}: ${ms.toFixed(2)} ms`);
    }
    applied.push(await applyUsers(join(folder, `apply-${round}`), 1000));
    say(`1,000 users: ${applied.at(-1)?.toFixed(1)} s`);
  }
  const ratio = (name: string): number =>
    median((taken[name] ?? []).map((ms, round) => ms / (taken[baseline]?.[round] ?? Number.NaN)));
  const rows = Object.entries(taken).map(([name, all]) => [name, median(all), ratio(name)]);
  const apply = table(['', 'seconds'], [['1,000 users in one apply', median(applied)]]);
  return {
    table: `${table(['a P-256 certificate and its key', 'ms', 'x ours'], rows)}\n\n${apply}`,
    data: { taken, applied },
  };
}
