import { join } from 'node:path';
import {
  type Authority,
  type CertificateRequest,
  type Certified,
  checkName,
  type Issued,
  type KeyType,
  PkiError,
  type ProfileChoice,
  pathExists,
  writeNewCertificate,
} from '#pki';
import { confusableSkeleton } from '../plan/look-alikes.ts';
import { type Plan, usersOf } from '../plan/plan.ts';
import { userNameRule } from '../plan/rules.ts';
import type { Finding } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';

/** A certificate to issue. */
export interface AdHocIssueRequest {
  readonly profile: ProfileChoice;
  readonly commonName: string;
  readonly organization?: string;
  /** The names from the plan and from --san. */
  readonly names: readonly string[];
  /** Those of `names` that are omitted if the CA forbids them. */
  readonly optionalNames?: readonly string[];
  readonly days: number;
  readonly keyType: KeyType;
  /** NAME as given, for the files. Also the common name, if the profile has one. */
  readonly fileName: string;
  /** Notes for the user. */
  readonly notes: readonly string[];
}

interface IssueOneOptions {
  readonly authority: Authority;
  readonly request: AdHocIssueRequest;
  /** A certificate signing request, instead of a new key. */
  readonly csr?: CertificateRequest | undefined;
  /** Absolute. */
  readonly folder: string;
  readonly now: Date;
}

/** An issued certificate and its files. */
interface IssuedOne {
  readonly certified: Certified;
  readonly certificatePath: string;
  /** Absent for a certificate signing request. */
  readonly keyPath?: string;
}

/**
 * Issues a certificate to FOLDER/NAME.crt, with FOLDER/NAME.key for a new key. If one of the files exists, nothing is
 * signed.
 *
 * @throws {@link PkiError} `file-exists`, `request-unreadable`, `request-refused` with all reasons, or a file system
 * error
 */
export async function issueAdHocCertificate({
  authority,
  request,
  csr,
  folder,
  now,
}: IssueOneOptions): Promise<IssuedOne> {
  const certificatePath = join(folder, `${request.fileName}.crt`);
  if (csr !== undefined) {
    await refuseTaken(certificatePath);
    const certified = await authority.certify({ ...request, csr, now });
    await writeNewCertificate({ certificate: certificatePath }, certified);
    return { certified, certificatePath };
  }
  const keyPath = join(folder, `${request.fileName}.key`);
  await refuseTaken(certificatePath, keyPath);
  const issued: Issued = await authority.issue({ ...request, now });
  await writeNewCertificate({ certificate: certificatePath, key: keyPath }, issued);
  return { certified: issued, certificatePath, keyPath };
}

async function refuseTaken(...paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    if (!(await pathExists(path))) continue;
    const hint = 'move it away, or choose another folder with --out';
    throw new PkiError('file-exists', `${path} already exists`, { path, hint });
  }
}

/**
 * Who a certificate is for: a member, whose name clients verify; a user, who signs in with it; or none of them, if it
 * has no common name.
 */
export type CertificateHolder = 'member' | 'user' | 'none';

function hostNameRule(name: string): Finding | undefined {
  const hint = 'use the host name or IP address that clients connect to';
  if (name === '') return { what: 'the name is missing', hint };
  const verdict = checkName(name);
  if (verdict.accepted && ['dns', 'ip'].includes(verdict.name.kind)) return undefined;
  const reasons = verdict.accepted ? '' : `: ${verdict.reasons.join(', ')}`;
  return { what: `${quoteValue(name)} is not a host name or IP address${reasons}`, hint };
}

/**
 * Refuses names that are too similar to another user's or member's. With auth enabled, members' and users' certificates
 * both sign in as the user with their common name.
 */
export function checkHolderName(holder: CertificateHolder, name: string, plan: Plan): Finding | undefined {
  const rule = holder === 'user' ? userNameRule : hostNameRule;
  // A member of the plan gets its addresses, and its name only if that is a host name.
  const isPlanned = holder === 'member' && plan.members.some((member) => member.name === name);
  const finding = isPlanned ? undefined : rule(name);
  if (finding !== undefined || holder === 'none') return finding;
  const users = usersOf(plan).map((user) => ({ name: user.name, what: 'user' }));
  const members = plan.members.map((member) => ({ name: member.name, what: 'member' }));
  const [own, others] = holder === 'user' ? [users, members] : [members, users];
  const key = confusableSkeleton(name);
  const taken = [...own.filter((each) => each.name !== name), ...others].find(
    (each) => confusableSkeleton(each.name) === key,
  );
  if (taken === undefined) return undefined;
  const what = `the name ${JSON.stringify(name)} is too similar to the ${taken.what} ${taken.name}`;
  return { what, hint: 'choose another name' };
}
