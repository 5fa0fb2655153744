import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Authority, createAuthority, type Ledger, type LedgerQuery, renewRevocationList } from '../pki/index.ts';
import { quorate } from './clusters.ts';
import { median, table } from './figures.ts';
import { issueAll } from './issuing.ts';
import { run, say, secondsOf } from './processes.ts';

// Measures the ledger with many certificates: `node bench/ledger.ts --certificates 100000 --revoked 10000 --rounds
// 5`. Issuing is measured in alternating rounds on a small and a large ledger.

const { values: options } = parseArgs({
  options: {
    certificates: { type: 'string', default: '100000' },
    revoked: { type: 'string', default: '10000' },
    rounds: { type: 'string', default: '5' },
  },
});
const certificates = Number(options.certificates);
const revoked = Number(options.revoked);
const rounds = Number(options.rounds);
const plan = 'version: 1\ncluster: { name: bench, run: systemd }\nmembers: [{ name: m1, host: 10.0.0.1 }]\n';
const dayMs = 86_400_000;

const msOf = async (work: () => Promise<unknown>): Promise<number> => 1000 * (await secondsOf(work));

/** The milliseconds that `work` takes in each round. */
async function repeated(work: () => Promise<unknown>): Promise<number[]> {
  const taken: number[] = [];
  for (let round = 0; round < rounds; round += 1) taken.push(await msOf(work));
  return taken;
}

/** Adds `count` entries, all with the same certificate: signing each one would take minutes. */
async function fill(ledger: Ledger, der: Buffer, count: number): Promise<string[]> {
  const serials: string[] = [];
  const begin = Date.now() - 365 * dayMs;
  for (let n = 0; n < count; n += 500) {
    const some = Array.from({ length: Math.min(500, count - n) }, async (_, k) => {
      const place = n + k;
      const at = new Date(begin + (place * 365 * dayMs) / count);
      const serial = await ledger.reserve(at);
      const entry = {
        serial,
        subject: `user${place}`,
        names: [],
        fingerprint: serial + serial,
        profile: place % 100 === 0 ? 'server' : place % 1000 === 1 ? 'batch' : 'client',
        notBefore: at.toISOString(),
        notAfter: new Date(at.getTime() + (30 + (place % 700)) * dayMs).toISOString(),
      };
      await ledger.record(entry, der, at);
      serials.push(serial);
    });
    await Promise.all(some);
  }
  return serials;
}

interface Place {
  readonly dir: string;
  readonly authority: Authority;
}

async function begin(dir: string): Promise<Place> {
  mkdirSync(dir);
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  const made = { folder: join(dir, 'pki'), commonName: 'bench CA', keyType: 'ecdsa-p256', days: 3650 } as const;
  return { dir, authority: await createAuthority({ ...made, now: new Date() }) };
}

/**
 * Returns the milliseconds per certificate with a small and a large ledger, and their ratio, from alternating rounds.
 */
async function measureIssuing(few: Place, many: Place): Promise<(string | number)[][]> {
  const rows: (string | number)[][] = [];
  for (const [name, count, atOnce] of [['one after the other', 200, 1] as const, ['16 at once', 400, 16] as const]) {
    const issue = async ({ authority }: Place): Promise<number> =>
      (await msOf(() => issueAll(authority, count, atOnce))) / count;
    for (const place of [few, many]) await issue(place);
    const [before, after]: [number[], number[]] = [[], []];
    for (let round = 0; round < rounds; round += 1) {
      before.push(await issue(few));
      after.push(await issue(many));
    }
    const ratios = before.map((one, round) => (after[round] ?? Number.NaN) / one);
    rows.push([`issue, ${name}`, median(before), median(after), median(ratios)]);
  }
  return rows;
}

const pages: Readonly<Record<string, Partial<LedgerQuery>>> = {
  'next to expire': {},
  'valid, by expiry': { states: ['issued'] },
  'latest issued': { order: 'issue', reverse: true },
  'by subject': { order: 'subject' },
  'subject that begins with user99': { subjectPrefix: 'user99' },
  'a rare profile': { profiles: ['batch'] },
  revoked: { states: ['revoked'] },
};

async function measurePages(ledger: Ledger): Promise<(string | number)[][]> {
  const rows: (string | number)[][] = [];
  for (const [name, query] of Object.entries(pages)) {
    const taken = await repeated(async () => {
      let left = 50;
      for (const _ of ledger.select({ now: new Date(), ...query })) {
        left -= 1;
        if (left === 0) break;
      }
    });
    rows.push([`50: ${name}`, taken[0] ?? 0, median(taken)]);
  }
  return rows;
}

/** Measures a command, from the start of its process to its end. */
const measureCommand = async (dir: string, ...args: readonly string[]): Promise<number> =>
  median(await repeated(() => run(process.execPath, [quorate, ...args, '--dir', dir])));

async function measure(folder: string): Promise<void> {
  const few = await begin(join(folder, 'few'));
  const many = await begin(join(folder, 'many'));
  const { raw } = new X509Certificate(few.authority.certificate.pem);
  say(`writing ${certificates} entries`);
  let serials: string[] = [];
  const filled = await msOf(async () => {
    serials = await fill(many.authority.ledger, raw, certificates);
  });
  const issue = await measureIssuing(few, many);
  process.stdout.write(`${table(['ms', 'few', `${certificates}`, 'ratio'], issue)}\n\n`);

  const { ledger } = many.authority;
  const step = Math.max(1, Math.floor(certificates / revoked));
  const chosen = serials.filter((_, n) => n % step === 0).slice(0, revoked);
  const options = { authority: many.authority, folder: join(many.dir, 'pki'), now: new Date() };
  const revoking = await msOf(() => ledger.revoke(chosen, 'superseded', new Date()));
  const lists = await repeated(() => renewRevocationList(options));
  const found = await measurePages(ledger);
  await many.authority.close();
  const commands = [
    ['quorate --version, for comparison', await measureCommand(many.dir, '--version')],
    ['quorate cert list', await measureCommand(many.dir, 'cert', 'list')],
    ['quorate cert list, small ledger', await measureCommand(few.dir, 'cert', 'list')],
    ['quorate cert crl --renew', await measureCommand(many.dir, 'cert', 'crl', '--renew')],
  ];
  process.stdout.write(`${table(['ms', 'first', 'median'], found)}\n\n`);
  process.stdout.write(
    `${table(
      ['', 'ms'],
      [
        [`${certificates} entries written, each`, filled / certificates],
        [`${revoked} revoked at once`, revoking],
        [`revocation list with ${revoked} entries, signed and written`, median(lists)],
        ...commands,
      ],
    )}\n`,
  );
}

const folder = mkdtempSync(join(tmpdir(), 'quorate-ledger-'));
try {
  await measure(folder);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
