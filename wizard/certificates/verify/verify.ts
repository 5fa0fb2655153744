import { join } from 'node:path';
import {
  authorityState,
  type Finding,
  inspectAuthority,
  inspectCertificate,
  inspectCrl,
  type LedgerLookup,
  type ParsedCrl,
  type PkiError,
  readCertificates,
  rootOf,
} from '#pki';
import { readChains } from '../../dir/authority-history.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { membersFolder, pkiFolder } from '../../dir/layout.ts';
import { anchorOf, caFileForClients, readMemberTrust } from '../../dir/trusted-cas.ts';
import type { Plan } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import type { SkippedCheck } from '../../util/errors/skipped.ts';
import { inspectCrlCopies } from '../revoking.ts';
import { addFixCommands, type FindingWithFix, fixCommand } from './next-command.ts';
import { withKeyUsageHint } from './repair.ts';
import { authorityPaths, trustBundlePaths, type VerifyTarget } from './subject.ts';

/** The findings about a file or an endpoint. */
export interface VerificationResult {
  readonly title: string;
  /** A path, or HOST:PORT. */
  readonly where: string;
  readonly findings: readonly FindingWithFix[];
  readonly skipped?: readonly SkippedCheck[];
}

export interface VerifyOptions {
  readonly dir: string;
  readonly dirState: DirState;
  readonly now: Date;
}

/** Revoked and issued certificates. */
export interface RevocationSources {
  readonly list: ParsedCrl | undefined;
  readonly register: LedgerLookup | undefined;
}

/** Checks certificates against their keys, chains, purposes and the revocation list. */
export const verifyCertificates = (
  subjects: readonly VerifyTarget[],
  known: RevocationSources,
  { dir, now }: VerifyOptions,
): Promise<VerificationResult[]> =>
  mapConcurrent(subjects, async (subject) => {
    const ca = await caFileForClients(subject.ca, dir);
    const findings = await inspectCertificate({ ...subject, ...known, ca, now });
    return { title: subject.title, where: subject.certificate, findings: addFixCommands(findings, subject) };
  });

/** Checks CA certificates, and the file mode of their key. */
export async function verifyAuthority(
  ca: string,
  key: string | undefined,
  { now }: VerifyOptions,
): Promise<VerificationResult> {
  const findings = await inspectAuthority(ca, key === undefined ? [] : [key], now);
  return { title: 'CA', where: ca, findings: addFixCommands(await withKeyUsageHint(findings, ca), undefined) };
}

/** Checks the CA in DIR: missing files, certificates, modes of the keys. */
export async function verifyDirAuthority({ dir, now }: VerifyOptions): Promise<VerificationResult> {
  const { certificate, keys } = authorityPaths(dir);
  const found = await authorityState(join(dir, pkiFolder));
  const broken = found.state === 'broken' ? [brokenAuthority(certificate, found.error)] : [];
  const findings = [
    ...broken,
    ...(await withKeyUsageHint(await inspectAuthority(certificate, keys, now), certificate)),
  ];
  const said = broken.length > 0 ? findings.filter(({ code }) => code !== 'valid') : findings;
  return { title: 'CA', where: certificate, findings: addFixCommands(said, undefined) };
}

const brokenAuthority = (path: string, { message, hint }: PkiError): Finding => ({
  code: 'authority-unreadable',
  severity: 'error',
  message,
  path,
  ...(hint === undefined ? {} : { hint }),
});

/**
 * Checks revocation lists.
 * @returns also the first valid one
 */
export async function verifyCrls(
  paths: readonly string[],
  ca: string,
  { now }: VerifyOptions,
): Promise<{ readonly verified: VerificationResult[]; readonly list: ParsedCrl | undefined }> {
  const trusted = await readCertificates(ca).catch(() => []);
  const read = await mapConcurrent(paths, (path) => inspectCrl(path, trusted, now));
  const verified = read.map(({ findings }, index) => ({
    title: 'revocation list',
    where: paths[index] ?? '',
    findings: addFixCommands(findings, undefined),
  }));
  return { verified, list: read.find(({ list }) => list !== undefined)?.list };
}

/** Finds copies of the CA certificates that are incomplete. */
export async function verifyTrustBundles(plan: Plan, { dir, dirState }: VerifyOptions): Promise<VerificationResult[]> {
  const [chain] = await readChains(dir, [pkiFolder]);
  if (chain === undefined) return [];
  // Clients trust the root, and members the cluster's own CA.
  const ofMembers = anchorOf(chain, await readMemberTrust(plan, dir));
  const expectedIn = (path: string) => (path.startsWith(join(dir, membersFolder, '/')) ? ofMembers : rootOf(chain));
  const copies = await mapConcurrent(await trustBundlePaths(plan, dirState), async (path) => ({
    path,
    held: await readCertificates(path).catch(() => undefined),
  }));
  return copies.flatMap(({ path, held }) => {
    // The check of the certificate in the same folder reports unreadable files.
    if (held === undefined || held.some(({ pem }) => pem === expectedIn(path).pem)) return [];
    const message = `missing CA certificate: ${expectedIn(path).commonName}`;
    const finding = { code: 'trust-differs', severity: 'error', message, path } as const;
    return [{ title: 'copy of the CA certificate', where: path, findings: [{ ...finding, ...fixCommand(['apply']) }] }];
  });
}

/** Finds members' copies of the revocation list that are outdated. */
export async function verifyCrlCopies(plan: Plan, { dir }: VerifyOptions): Promise<VerificationResult[]> {
  // `verifyCrls` reports an unreadable list.
  const copies = await inspectCrlCopies(plan, dir).catch(() => []);
  return copies
    .filter(({ state }) => state !== 'current')
    .map(({ member, path, state }) => {
      const where = join(dir, path);
      const message = `${state} for member ${member}`;
      const finding = { code: 'list-stale', severity: 'error', message, path: where } as const;
      return {
        title: 'copy of the revocation list',
        where,
        findings: [{ ...finding, ...fixCommand(['apply']) }],
      };
    });
}
