// Takes each kind of certificate close to its expiry, reads every report, and follows the hint. Shared by all run
// modes.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { applyArtifacts } from '../../../wizard/artifacts/apply.ts';
import { issueAdHocCertificate } from '../../../wizard/certificates/issue-one.ts';
import { readManagedCertificates } from '../../../wizard/certificates/managed.ts';
import { renewManagedCertificates } from '../../../wizard/certificates/renew.ts';
import { updateCrl } from '../../../wizard/certificates/revoking.ts';
import { parseIssueArguments } from '../../../wizard/certificates/single-request.ts';
import { withDirAuthority } from '../../../wizard/dir/authority.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import type { StatusReport } from '../../../wizard/operations/health/report.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import { retry } from '../../../wizard/util/poll.ts';
import { daysAgo } from '../../support/dates.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { type Ended, runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import { testWorkspace } from '../../support/workspace.ts';

export interface Site {
  readonly dir: string;
  run(line: string, ...words: string[]): Promise<Ended>;
  /** Runs a hint that is not a command of Quorate. */
  shell?(line: string): Promise<unknown>;
  /** Gives the members the files of DIR, where that is a separate step. */
  deliver?(): Promise<unknown>;
}

export interface ExpiryCase {
  /** In `cert renew --check`. */
  readonly name: string;
  readonly age?: (site: Site) => Promise<unknown>;
  /** What upkeep says, unless it would renew the certificate. */
  readonly upkeep?: RegExp;
  /** Whether `--check` still exits with 0. */
  readonly advisory?: true;
  /** What the hint leaves to the administrator, before and after its command. */
  readonly before?: (site: Site) => unknown;
  readonly after?: (site: Site) => unknown;
}

export const siteAt = (dir: string): Site => ({
  dir,
  run: (line, ...words) => runHere([...line.split(' '), ...words, '--dir', dir]),
});

const planOf = (dir: string) => parsePlanText(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), 'a plan').plan;
const inThePast = (dir: string) => testWorkspace(dir, planOf(dir), { now: () => daysAgo(360) });

/** With `applyLongAgo`, the CA has 80 days left. */
export const shortCa = 'pki: { caDays: 440 }\n';

/** Creates what DIR lacks, with 5 days left. */
export async function applyLongAgo(dir: string): Promise<void> {
  await applyArtifacts(inThePast(dir));
  await recordPlan(dir);
}

async function ageFile(dir: string, name: string): Promise<void> {
  const held = (await readManagedCertificates(planOf(dir), onDisk(dir), new Date())).filter(
    (each) => each.name === name,
  );
  await renewManagedCertificates({ ...inThePast(dir), held, days: undefined, newKey: false, progress: () => {} });
}

const issueLongAgo = (dir: string, name: string, folder: string) =>
  withDirAuthority({ dir, dirState: onDisk(dir) }, 'pki', (authority) => {
    const request = parseIssueArguments({ profile: 'server', name }, planOf(dir));
    return issueAdHocCertificate({ authority, request, folder: join(dir, folder), now: daysAgo(360) });
  });

export const fileCase = (name: string): ExpiryCase => ({ name, age: ({ dir }) => ageFile(dir, name) });

export const crlCase: ExpiryCase = {
  name: 'revocation list',
  advisory: true,
  age: ({ dir }) =>
    updateCrl(
      { plan: planOf(dir), dir, dirState: onDisk(dir), now: daysAgo(18), days: 20 },
      async () => undefined,
      true,
    ),
};

/** For a DIR from `applyLongAgo` with the user app, whose certificates were renewed since. */
export const dirCases: readonly ExpiryCase[] = [
  { name: 'app (previous)', advisory: true, upkeep: /warning: the previous certificate of app expires/ },
  fileCase('app'),
  { name: 'issued/server/lb', age: ({ dir }) => issueLongAgo(dir, 'lb', 'issued/server') },
  {
    name: 'ledger/server/web',
    age: ({ dir }) => issueLongAgo(dir, 'web', 'elsewhere'),
    upkeep: /error: certificates: the server certificate of web expires/,
  },
  crlCase,
];

export const caCase: ExpiryCase = {
  name: 'cluster CA',
  upkeep: /error: certificates: the CA certificate demo CA expires/,
  after: ({ run }) => run('cert rotate-ca --finish --yes'),
};

interface Entry {
  readonly name: string;
  readonly standing: string;
  readonly path: string;
  readonly next: string;
}

async function findEntry({ run }: Site, wanted: string): Promise<Entry | undefined> {
  const { certificates }: { certificates: Entry[] } = JSON.parse((await run('cert renew --check --json')).stdout);
  return certificates.find(({ name }) => name === wanted);
}

/** The kubelet can take two minutes to update a Secret. */
const untilCurrent = (
  site: Site,
  name: string,
  isDone = (entry?: Entry) => (entry?.standing ?? 'current') === 'current',
) =>
  retry({ maxAttempts: site.deliver === undefined ? 21 : 151, intervalMs: 1_000 }, async () => {
    const entry = await findEntry(site, name);
    if (!isDone(entry)) throw new Error(`not as expected: ${JSON.stringify(entry)}`);
  });

/** The file in DIR was renewed, but has not reached the server. */
export const servedCase = (file: string, name = file): ExpiryCase => ({
  name: `${name} (served)`,
  async age(site) {
    await ageFile(site.dir, file);
    await site.deliver?.();
    await untilCurrent(site, `${name} (served)`, (entry) => entry === undefined);
    await site.run('cert renew');
  },
});

/** Signs a certificate again with openssl, so that it has two days left. */
export function ageWithOpenssl(file: string, ca: string): void {
  const folder = mkdtempSync(`${ca}-`);
  const openssl = (line: string) => execFileSync('openssl', line.split(' '), { cwd: folder, stdio: 'pipe' });
  const stamp = (days: number): string =>
    daysAgo(days)
      .toISOString()
      .replace(/[-:T]|\.\d+/g, '');
  // Only `openssl ca` can backdate.
  writeFileSync(join(folder, 'index'), '');
  writeFileSync(
    join(folder, 'config'),
    '[own]\ndatabase=index\npolicy=any\ncopy_extensions=copy\nrand_serial=yes\n[any]\ncommonName=supplied\n',
  );
  openssl(`x509 -x509toreq -copy_extensions copy -in ${file} -key ${file.replace(/crt$/, 'key')} -out request`);
  openssl(
    `ca -batch -notext -config config -name own -md sha256 -outdir . -cert ${ca}.crt -keyfile ${ca}.key -startdate ${stamp(363)} -enddate ${stamp(-2)} -in request -out ${file}.new`,
  );
  renameSync(`${file}.new`, file);
}

/** At a terminal, these commands ask. */
const confirmation = (command: string): string[] =>
  /^quorate (cert (revoke|rotate-ca)|deploy) /.test(command) ? ['--yes'] : [];

async function followHint(t: ExecutionContext, site: Site, hint: string): Promise<void> {
  const [commands = ''] = /(?<!\S)(quorate|kubectl) [^,;]*/.exec(hint) ?? [];
  for (const command of commands.split(' && ')) {
    if (command.startsWith('quorate')) t.true(command.includes(` --dir ${site.dir}`), command);
    if (command.startsWith('kubectl')) await site.shell?.(command);
    else
      await site.run(command.slice('quorate '.length).replace('FOLDER', temporaryFolder(t)), ...confirmation(command));
  }
}

export async function checkExpiryCase(t: ExecutionContext, site: Site, expiry: ExpiryCase): Promise<void> {
  const { name } = expiry;
  const { dir, run } = site;
  await expiry.age?.(site);
  const entry = await findEntry(site, name);
  if (entry?.standing !== 'due') return t.fail(`${name} is not due: ${JSON.stringify(entry)}`);
  const { path, next } = entry;

  const { certificates }: StatusReport = JSON.parse((await run('status --json')).stdout);
  t.like(
    certificates.find((each) => each.path === path),
    { standing: 'due', next },
    `status: ${name}`,
  );
  const { found }: { found: { code: string; where: string }[] } = JSON.parse((await run('doctor --json')).stdout);
  t.like(
    found.find(({ code, where }) => code === 'expires-soon' && where.endsWith(path)),
    { next },
    `doctor: ${name}`,
  );
  const metrics = join(temporaryFolder(t), 'metrics');
  const checked = await run(`cert renew --check --metrics-file ${metrics}`, name);
  t.is(checked.code, expiry.advisory ? 0 : 2, `--check: ${name}`);
  const dueAt = /^quorate_certificate_renewal_timestamp_seconds.* (\S+)$/m.exec(readFileSync(metrics, 'utf8'))?.[1];
  t.true(Number(dueAt) * 1000 < Date.now(), `metrics: ${name}`);
  if (expiry.upkeep !== undefined) t.regex((await run('upkeep')).stderr, expiry.upkeep);

  await expiry.before?.(site);
  await followHint(t, site, next);
  await expiry.after?.(site);
  await untilCurrent(site, name);
  if (/^[^:]+\.crt$/.test(path))
    execFileSync('openssl', ['x509', '-noout', '-checkend', String(31 * 86_400), '-in', join(dir, path)]);
}
