import { resolve, sep } from 'node:path';
import { findingImpacts, type LedgerLookup, readText } from '#pki';
import { verifyDir } from '../../../../certificates/verify/dir.ts';
import {
  memberTlsEndpoints,
  parseEndpoints,
  verifyServedCertificates,
} from '../../../../certificates/verify/endpoints.ts';
import { verifyForeignCertificate } from '../../../../certificates/verify/foreign.ts';
import { skipUnreachablePeers } from '../../../../certificates/verify/peer-network.ts';
import {
  authorityPaths,
  collectVerifyTargets,
  issuedVerifyTargets,
  plannedVerifyTargets,
  type VerifyTarget,
} from '../../../../certificates/verify/subject.ts';
import {
  type VerificationResult,
  type VerifyOptions,
  verifyAuthority,
  verifyCertificates,
  verifyCrls,
} from '../../../../certificates/verify/verify.ts';
import { withOptionalLedger } from '../../../../dir/authority.ts';
import { type DoctorFinding, explainFinding, findingJson, severityLabels } from '../../../../doctor/finding.ts';
import { caFileKeyTypeFindings } from '../../../../doctor/key-type.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { mapConcurrent } from '../../../../util/concurrent.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import type { SkippedCheck } from '../../../../util/errors/skipped.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { printSkippedChecks } from '../../skipped.ts';
import type { Terminal } from '../../terminal.ts';
import { findPlan, readPlanOrStandalone, requirePlanFile } from '../plan-file.ts';
import { findingTotals } from './lint.ts';

/** Runs `quorate cert verify`. Exits with 1 if it finds errors. */
export async function certVerifyCommand(context: Context, given: Options<'cert verify'>): Promise<CommandResult> {
  const { terminal, dir, dirState, now } = context;
  const options = { dir, dirState, now: now() };
  const paths = given.paths ?? [];
  const live = given.live === true || given.endpoint !== undefined;
  if (given.live === true) await requirePlanFile(context);
  const plan =
    paths.length > 0 || given.endpoint !== undefined ? await findPlan(context) : await readPlanOrStandalone(context);
  const skipped: SkippedCheck[] = [];
  const skip = (check: SkippedCheck): void => void skipped.push(check);
  const caFiles = new Set([resolveOptionalPath(given.ca)]);
  const verified = await withOptionalLedger(dir, skip, async (register) => [
    ...(paths.length > 0 ? await verifyPaths(paths, plan, register, options, given, skip, caFiles) : []),
    ...(live ? await verifyEndpoints(context, plan, register, given) : []),
    ...(paths.length === 0 && !live && plan !== undefined ? await verifyDir(plan, register, options) : []),
  ]);
  // Skip the CA in DIR: `doctor` already reports its key type, and says how to replace it.
  const others = [...caFiles].flatMap((path) => (path === undefined || path.startsWith(dir + sep) ? [] : path));
  const notes = (await mapConcurrent(others, caFileKeyTypeFindings)).flat();
  return resultOf(terminal, verified, notes, [...verified.flatMap((each) => each.skipped ?? []), ...skipped], given);
}

/**
 * Verifies the certificates, CAs and revocation lists at these paths.
 * @param caFiles - An output parameter, to which the paths of their CA files are added.
 */
async function verifyPaths(
  paths: readonly string[],
  plan: Plan | undefined,
  register: LedgerLookup | undefined,
  options: VerifyOptions,
  given: Options<'cert verify'>,
  skip: (check: SkippedCheck) => void,
  caFiles: Set<string | undefined>,
): Promise<VerificationResult[]> {
  const { dir, dirState } = options;
  const known: VerifyTarget[] =
    plan === undefined ? [] : [...(await plannedVerifyTargets(plan, dirState)), ...(await issuedVerifyTargets(dir))];
  const { subjects, authorities, lists, skipped } = await collectVerifyTargets(paths, known, dir, {
    key: given.key,
    ca: given.ca,
  });
  skipped.forEach(skip);
  for (const { path } of authorities) caFiles.add(path);
  for (const subject of subjects) caFiles.add(subject.ca);
  const authority = authorityPaths(dir);
  const ca = resolveOptionalPath(given.ca);
  const asked = resolveOptionalPath(given.crl);
  const checked = await mapConcurrent(
    asked === undefined ? lists : [{ path: asked, ca: subjects[0]?.ca }, ...lists],
    async (list) => ({
      ca: ca ?? list.ca,
      ...(await verifyCrls([list.path], ca ?? list.ca ?? authority.certificate, options)),
    }),
  );
  const own = (await verifyCrls(authority.lists, authority.certificate, options)).list;
  // Use the revocation list of the certificate's own CA, because serial numbers are unique only within a CA.
  const listOf = (subject: VerifyTarget) =>
    checked.find((each) => each.list !== undefined && (each.ca ?? subject.ca) === subject.ca)?.list ?? own;
  if (authorities.length + checked.length + subjects.length === 0)
    throw new WizardError('no-such-certificate', `${paths.join(', ')} contains no certificates or revocation lists`);
  return [
    ...(await mapConcurrent(authorities, ({ path, key }) => verifyAuthority(path, key, options))),
    ...checked.flatMap(({ verified }) => verified),
    ...(
      await mapConcurrent(subjects, async (subject) => {
        const known = { list: listOf(subject), register };
        return subject.maker === 'other'
          ? verifyForeignCertificate(subject, known, options)
          : verifyCertificates([subject], known, options);
      })
    ).flat(),
  ];
}

/** Verifies the TLS servers at endpoints. */
async function verifyEndpoints(
  context: Context,
  plan: Plan | undefined,
  register: LedgerLookup | undefined,
  given: Options<'cert verify'>,
): Promise<VerificationResult[]> {
  const asked = typeof given.endpoint === 'string' ? parseEndpoints(given.endpoint) : [];
  const endpoints = [...asked, ...(given.live === true && plan !== undefined ? memberTlsEndpoints(plan) : [])];
  const results = await verifyServedCertificates(endpoints, {
    ...context,
    plan,
    register,
    ca: resolveOptionalPath(given.ca),
    crl: resolveOptionalPath(given.crl),
    credentials: await givenCredentials(given),
  });
  return asked.length > 0 ? results : skipUnreachablePeers(results, plan?.members ?? []);
}

/** Reads --cert and --key. Returns undefined without --cert, and fails if it is given without --key. */
async function givenCredentials({
  cert,
  key,
}: Options<'cert verify'>): Promise<{ cert: string; key: string } | undefined> {
  if (cert === undefined) return undefined;
  if (typeof cert !== 'string' || typeof key !== 'string')
    throw usageError('--cert needs --key', '--cert app.crt --key app.key');
  const [certificate, secret] = await Promise.all([readText(resolve(cert)), readText(resolve(key))]);
  return { cert: certificate, key: secret };
}

const colors = { error: 'red', warning: 'yellow', info: 'green' } as const;

function resultOf(
  terminal: Terminal,
  verified: readonly VerificationResult[],
  notes: readonly DoctorFinding[],
  skipped: readonly SkippedCheck[],
  given: Options<'cert verify'>,
): CommandResult {
  const count = (severity: string): number =>
    verified.flatMap(({ findings }) => findings).filter((finding) => finding.severity === severity).length;
  const errors = count('error');
  const warnings = count('warning');
  return {
    json: () => ({ errors, warnings, verified: verified.map(plain), notes: notes.map(findingJson), skipped }),
    text() {
      for (const each of verified) sayVerified(terminal, each);
      for (const each of notes) sayNote(terminal, each);
      printSkippedChecks(terminal, skipped);
    },
    ...findingTotals(terminal, given, verified.length, errors, warnings, skipped.length),
  };
}

const plain = ({ title, where, findings }: VerificationResult) => ({
  title,
  where,
  findings: findings.map(({ hint: _, ...finding }) => ({ ...finding, why: findingImpacts[finding.code] })),
});

function sayVerified(terminal: Terminal, { title, where, findings }: VerificationResult): void {
  if (findings.length === 0) terminal.result(`${terminal.paint('green', 'ok')} ${where}: ${title}`);
  for (const [at, { code, severity, message, path, next }] of findings.entries()) {
    const label = code === 'valid' ? 'ok' : severityLabels[severity];
    terminal.result(`${terminal.paint(colors[severity], label)} ${path}: ${title}: ${message}`);
    const why = findingImpacts[code];
    if (why !== '') terminal.result(`    why:  ${why}`);
    // A command that resolves several findings is printed after the last of them.
    if (next !== undefined && next !== findings[at + 1]?.next) terminal.result(`    next: ${next}`);
  }
}

function sayNote(terminal: Terminal, note: DoctorFinding): void {
  terminal.result(`${terminal.paint(colors.info, severityLabels.info)} ${note.where}: ${note.what}`);
  terminal.result(`    why:  ${explainFinding(note)}`);
  terminal.result(`    next: ${note.hint}`);
}
